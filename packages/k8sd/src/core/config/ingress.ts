import { isIp, parseCidr } from "@k8sd/lib/ip.ts";
import { caProblems } from "./ca-problems.ts";
import { type Problem, problem } from "./problems.ts";
import type { ClusterConfig } from "./types.ts";

type Settings = ClusterConfig["ingress"];

/** Finds values with which Traefik would not start, or which Kubernetes would refuse. */
export function ingressProblems({ ingress }: Pick<ClusterConfig, "ingress">): readonly Problem[] {
  const check = (key: keyof Settings, isValid: (text: string) => boolean, fault: string, remedy: string): Problem[] => {
    const [field, value] = [`ingress.${key}`, ingress[key]];
    if (Array.isArray(value)) {
      const invalid = value.filter((text) => !isValid(text));
      return invalid.map((text) => problem(field, `${field} contains ${q(text)}, which ${fault}`, remedy, text));
    }
    const isWrong = typeof value === "string" && value !== "" && !isValid(value);
    return isWrong ? [problem(field, `${field} ${q(value)} ${fault}`, remedy)] : [];
  };
  return [
    ...check(
      "default-tls-secret",
      isObjectName,
      "is not the name of a Secret",
      "Give the name of a TLS Secret in the namespace kube-system, without the namespace.",
    ),
    ...check(
      "acme-email",
      (text) => text.length <= 254 && /^[\w.!#$%&'*+/=?^`{|}~-]+@[a-z\d-]+(\.[a-z\d-]+)+$/i.test(text),
      "is not an email address",
      "Give one address, such as admin@your-domain.",
    ),
    ...check(
      "acme-server",
      (text) => URL.parse(text)?.protocol === "https:",
      "is not an HTTPS URL",
      "Give the URL of the ACME directory.",
    ),
    ...caProblems("ingress.acme-server-ca", ingress["acme-server-ca"]),
    ...check(
      "trusted-proxies",
      (text) => isIp(text) || parseCidr(text) !== undefined,
      "is neither an IP address nor a CIDR",
      "List addresses such as 10.0.0.5 or 10.0.0.0/24.",
    ),
    ...check(
      "external-traffic-policy",
      (text) => text === "Local" || text === "Cluster",
      "is not a traffic policy",
      "Use Local or Cluster.",
    ),
    ...check("node-selector", isLabel, "is not a label", "Write labels as KEY=VALUE, such as ingress=true."),
    ...check(
      "node-selector",
      (text) => !ingress["node-selector"]?.some((other) => other !== text && nameOf(other) === nameOf(text)),
      "no node can have together with another value of that label",
      "Name each label once. Nodes must have all of them.",
    ),
    ...check(
      "extra-args",
      (text) => /^--[a-z][\w.[\]-]*(=[^\0]*)?$/i.test(text),
      "is not an argument",
      "Write each as --name=value, such as --accesslog=true.",
    ),
    ...check(
      "extra-args",
      (text) => !reservedArgument.test(nameOf(text)),
      "k8sd needs to set itself",
      "Remove it. For more ports, add listeners to a Gateway.",
    ),
  ];
}

/** A configuration file would replace all arguments, and the Service and the probes depend on the ports. */
const reservedArgument = /^--(configfile|ping(\..*)?|entrypoints\.[^.]+\.address)$/i;

const q = (text: string): string => JSON.stringify(text);
const nameOf = (text: string): string => text.split("=", 1)[0] ?? "";

/** Kubernetes' rule for the names of most objects. */
function isObjectName(name: string): boolean {
  return name.length <= 253 && name.split(".").every((part) => /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/.test(part));
}

function isLabel(text: string): boolean {
  const [, prefix, name, value] = /^(?:([^/=]*)\/)?([^/=]+)=(.*)$/s.exec(text) ?? [];
  const isWord = (word = ""): boolean => /^[a-z\d]([\w.-]{0,61}[a-z\d])?$/i.test(word);
  return (prefix === undefined || isObjectName(prefix)) && isWord(name) && (value === "" || isWord(value));
}

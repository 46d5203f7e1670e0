import { pkiFiles } from "../../../core/components/certificates.ts";
import { podPidsLimit } from "../../../core/components/resource-limits.ts";
import type { Checks, Evaluate } from "../check.ts";
import { argumentFile, type Files, fileOf, modeAtMost, ownedByRoot } from "../file-rules.ts";
import {
  bindsLoopback,
  flags,
  is,
  isNotZero,
  isSet,
  isUnset,
  keepsRotationGate,
  type Rule,
  strongCiphers,
} from "../flag-rules.ts";
import { flagOf } from "../read-settings.ts";

const kubeconfig = fileOf("--kubeconfig");
const clientCa = fileOf("--client-ca-file");
const configuration: Files = ({ settings }) => settings.startFiles;
const unit: Files = ({ unitFile }) => (unitFile === undefined ? [] : [unitFile]);
const service: Files = async (subject) => [...(await unit(subject)), ...(await argumentFile(subject))];

const serviceMode: Evaluate = async (subject) => {
  const strict = await modeAtMost(0o600, service)(subject);
  if (strict.status !== "fail") return strict;
  const outcomes = await Promise.all([modeAtMost(0o600, argumentFile)(subject), modeAtMost(0o644, unit)(subject)]);
  const detail = "systemd shows every unit to all users, so kubelet's settings are in a private argument file instead";
  return outcomes.find(({ status }) => status === "fail") ?? { status: "explained", detail };
};

function isNot(flag: string, bad: RegExp, value: string): Rule {
  return { flag, value, holds: (settings) => !bad.test(flagOf(settings, flag) ?? "") };
}

const verifiesClients: Evaluate = (subject) =>
  flags({ ...isSet("--client-ca-file"), value: pkiFiles(subject.spec.paths).clientCa.crt })(subject);

const hasCertificate: Evaluate = (subject) => {
  const { crt, key } = pkiFiles(subject.spec.paths).kubelet;
  return flags(
    { ...isSet("--tls-cert-file"), value: crt },
    { ...isSet("--tls-private-key-file"), value: key },
  )(subject);
};

const hostname: Evaluate = (subject) =>
  flagOf(subject.settings, "--hostname-override") === subject.spec.name
    ? { status: "explained", detail: "the node has another name than its host, and its certificates have that name" }
    : flags(isUnset("--hostname-override"))(subject);

const rotation: Evaluate = (subject) =>
  is("--rotate-certificates", true, false).holds(subject.settings)
    ? { status: "pass", detail: "--rotate-certificates is true" }
    : { status: "explained", detail: "k8sd renews kubelet's certificates; 'k8s certs-status' lists them" };

const limitsPids: Evaluate = (subject) =>
  flags({
    flag: "--pod-max-pids",
    value: String(podPidsLimit(subject.spec) ?? 1024),
    key: "limit-pod-pids",
    holds: (settings) => Number(flagOf(settings, "--pod-max-pids")) > 0,
  })(subject);

export const nodeChecks: Checks = {
  kubelet: [
    ["4.1.1", "scored", "kubelet's unit and argument file are private", serviceMode],
    ["4.1.2", "scored", "kubelet's unit and argument file belong to root", ownedByRoot(service)],
    ["4.1.5", "scored", "kubelet's kubeconfig is private", modeAtMost(0o600, kubeconfig)],
    ["4.1.6", "scored", "kubelet's kubeconfig belongs to root", ownedByRoot(kubeconfig)],
    ["4.1.7", "advice", "Only its owner can change kubelet's client CA", modeAtMost(0o644, clientCa)],
    ["4.1.8", "advice", "kubelet's client CA belongs to root", ownedByRoot(clientCa)],
    ["4.1.9", "scored", "kubelet's configuration is private", modeAtMost(0o600, configuration)],
    ["4.1.10", "scored", "kubelet's configuration belongs to root", ownedByRoot(configuration)],
    ["4.2.1", "scored", "kubelet rejects anonymous requests", flags(is("--anonymous-auth", false, false))],
    ["4.2.2", "scored", "kubelet authorizes requests", flags(isNot("--authorization-mode", /AlwaysAllow/, "Webhook"))],
    ["4.2.3", "scored", "kubelet verifies client certificates", verifiesClients],
    ["4.2.4", "advice", "kubelet's read-only port is closed", flags(isNot("--read-only-port", /[1-9]/, "0"))],
    ["4.2.5", "advice", "Idle streams have a timeout", flags(isNotZero("--streaming-connection-idle-timeout", "5m"))],
    ["4.2.6", "scored", "kubelet keeps its iptables chains", flags(is("--make-iptables-util-chains", true, true))],
    ["4.2.7", "advice", "kubelet uses the name of its host", hostname],
    ["4.2.8", "advice", "kubelet's events have a rate limit", flags(isNotZero("--event-qps", "50"))],
    ["4.2.9", "advice", "kubelet has a certificate", hasCertificate],
    ["4.2.10", "scored", "kubelet rotates its client certificate", rotation],
    ["4.2.11", "advice", "kubelet allows the rotation of its server certificate", flags(keepsRotationGate)],
    ["4.2.12", "advice", "kubelet uses only strong cipher suites", flags(strongCiphers)],
    ["4.2.13", "advice", "Pods have a limit of process IDs", limitsPids],
    [
      "4.2.14",
      "advice",
      "Containers get a seccomp profile by default",
      flags({ ...is("--seccomp-default", true, false), key: "profile" }),
    ],
  ],
  "kube-proxy": [
    ["4.1.3", "advice", "kube-proxy's kubeconfig is private", modeAtMost(0o600, kubeconfig)],
    ["4.1.4", "advice", "kube-proxy's kubeconfig belongs to root", ownedByRoot(kubeconfig)],
    [
      "4.3.1",
      "scored",
      "kube-proxy serves metrics only on loopback",
      flags(bindsLoopback("--metrics-bind-address", "127.0.0.1")),
    ],
  ],
};

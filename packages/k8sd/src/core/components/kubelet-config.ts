import { join } from "node:path";
import { stringify } from "yaml";
import type { Paths } from "../host/paths.ts";
import { cipherSuites, pkiFiles } from "./certificates.ts";
import type { NodeSpec } from "./component.ts";
import { podPidsLimit, reservedResources } from "./resource-limits.ts";

/**
 * Flags whose defaults k8sd writes to the file. A user's null removes the field; a user's value stays a flag, which
 * overrides the file.
 */
const fieldOfFlag: Readonly<Record<string, string>> = {
  "--anonymous-auth": "authentication.anonymous",
  "--authentication-token-webhook": "authentication.webhook",
  "--authorization-mode": "authorization",
  "--cgroup-driver": "cgroupDriver",
  "--client-ca-file": "authentication.x509",
  "--cluster-dns": "clusterDNS",
  "--cluster-domain": "clusterDomain",
  "--eviction-hard": "evictionHard",
  "--fail-cgroupv1": "failCgroupV1",
  "--fail-swap-on": "failSwapOn",
  "--kube-reserved": "kubeReserved",
  "--pod-max-pids": "podPidsLimit",
  "--read-only-port": "readOnlyPort",
  "--register-with-taints": "registerWithTaints",
  "--resolv-conf": "resolvConf",
  "--serialize-image-pulls": "serializeImagePulls",
  "--tls-cert-file": "tlsCertFile",
  "--tls-cipher-suites": "tlsCipherSuites",
  "--tls-private-key-file": "tlsPrivateKeyFile",
  "--volume-plugin-dir": "volumePluginDir",
};

/** The KubeletConfiguration of a node, as YAML with keys in the order below. */
export function renderKubeletConfig(node: NodeSpec): string {
  const { paths, kubelet, machine, security } = node;
  const pki = pkiFiles(paths);
  const fields: Record<string, unknown> = {
    "authentication.anonymous": { enabled: false },
    "authentication.webhook": { enabled: true },
    "authentication.x509": { clientCAFile: pki.clientCa.crt },
    authorization: { mode: "Webhook" },
    cgroupDriver: machine.systemd ? "systemd" : "cgroupfs",
    clusterDNS: kubelet.clusterDns === undefined || kubelet.clusterDns === "" ? undefined : [kubelet.clusterDns],
    clusterDomain: kubelet.clusterDomain === "" ? undefined : kubelet.clusterDomain,
    containerRuntimeEndpoint: `unix://${paths.containerd.socket}`,
    // kubelet has no default for a signal that is missing here.
    evictionHard: {
      "memory.available": "100Mi",
      "nodefs.available": "1Gi",
      "nodefs.inodesFree": "5%",
      "imagefs.available": "1Gi",
      "imagefs.inodesFree": "5%",
    },
    // kubelet refuses cgroup v1 since Kubernetes 1.35, but hosts without v2 still work.
    failCgroupV1: node.cgroups === "v2" ? undefined : false,
    failSwapOn: false,
    healthzBindAddress: node.loopback,
    healthzPort: 10248,
    kubeReserved: reservedResources(node),
    podLogsDir: paths.podLogs,
    podPidsLimit: security["limit-pod-pids"] ? podPidsLimit(node) : undefined,
    readOnlyPort: 0,
    registerWithTaints:
      kubelet.taints.length === 0 ? undefined : kubelet.taints.flatMap((text) => parseTaint(text) ?? []),
    resolvConf: paths.resolvConf,
    seccompDefault: security.profile === "cis" || undefined,
    serializeImagePulls: false,
    tlsCertFile: pki.kubelet.crt,
    tlsCipherSuites: [...cipherSuites],
    tlsPrivateKeyFile: pki.kubelet.key,
    volumePluginDir: volumePluginDir(paths),
  };
  for (const [flag, value] of Object.entries(node.extraArgs.kubelet ?? {})) {
    const field = fieldOfFlag[flag];
    if (value === null && field !== undefined) delete fields[field];
  }
  // kubelet uses the profile when either the flag or the field is true.
  if (node.extraArgs.kubelet?.["--seccomp-default"] !== undefined) delete fields.seccompDefault;
  const document = { apiVersion: "kubelet.config.k8s.io/v1beta1", kind: "KubeletConfiguration", ...nest(fields) };
  // kubelet reads YAML 1.1, where unquoted yes, on and 1:20 are not strings.
  return stringify(document, { version: "1.1" });
}

export function volumePluginDir(paths: Pick<Paths, "kubeletRoot">): string {
  return join(paths.kubeletRoot, "volume-plugins");
}

/** `{"a.b": 1}` → `{a: {b: 1}}`, without undefined values. */
function nest(fields: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const result: Record<string, unknown> = {};
  for (const [path, value] of Object.entries(fields)) {
    if (value === undefined) continue;
    const [first = "", second] = path.split(".");
    result[first] = second === undefined ? value : { ...(result[first] as object | undefined), [second]: value };
  }
  return result;
}

interface Taint {
  readonly key: string;
  readonly value?: string;
  readonly effect: string;
}

const taint = /^([A-Za-z0-9][A-Za-z0-9_./-]*)(?:=([A-Za-z0-9_.-]*))?:(NoSchedule|PreferNoSchedule|NoExecute)$/;

/** Parses `key=value:Effect` or `key:Effect`; undefined for other texts. */
export function parseTaint(text: string): Taint | undefined {
  const [, key, value, effect] = taint.exec(text.trim()) ?? [];
  if (key === undefined || effect === undefined) return undefined;
  return { key, ...(value ? { value } : {}), effect };
}

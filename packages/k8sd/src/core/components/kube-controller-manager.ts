import { pkiFiles, replacementMarks } from "./certificates.ts";
import type { ComponentSpec, NodeSpec } from "./component.ts";
import { volumePluginDir } from "./kubelet-config.ts";
import { electionArguments } from "./leader-election.ts";
import { whenHealthy } from "./probe.ts";
import { componentService, withManualArgs } from "./service.ts";

/**
 * `--allocate-node-cidrs` stays off, because k8sd's ledger assigns the Pod ranges and keeps them when a Node is created
 * again.
 */
function render(node: NodeSpec) {
  const { paths } = node;
  const pki = pkiFiles(paths);
  const marks = replacementMarks(paths);
  const service = componentService(node, {
    name: "kube-controller-manager",
    description: "Kubernetes controller manager",
    credentials: [paths.kubeconfig.controller],
    restartMarks: [marks.serviceAccountKey, marks.ca],
    after: ["kube-apiserver"],
    args: {
      "--authentication-kubeconfig": paths.kubeconfig.controller,
      // As kube-scheduler does by default. Otherwise it exits again and again after a boot, until kube-apiserver answers.
      "--authentication-tolerate-lookup-failure": "true",
      "--authorization-kubeconfig": paths.kubeconfig.controller,
      "--bind-address": node.security.profile === "cis" ? node.loopback : undefined,
      "--cloud-provider": node.kubelet.cloudProvider,
      ...signingArguments(node),
      // The same directory as kubelet's. The default is below /usr, which is read-only on many hosts.
      "--flex-volume-plugin-dir": volumePluginDir(paths),
      "--kubeconfig": paths.kubeconfig.controller,
      ...electionArguments(node),
      "--profiling": "false",
      "--root-ca-file": pki.ca.crt,
      "--service-account-private-key-file": pki.serviceAccountKey,
      "--terminated-pod-gc-threshold": "12500",
      "--tls-min-version": "VersionTLS12",
      "--use-service-account-credentials": "true",
    },
  });
  return { service, directories: [] };
}

/** Client certificates are signed by the client CA, all others by the cluster CA. */
function signingArguments(node: NodeSpec): Record<string, string> {
  const extra = node.extraArgs["kube-controller-manager"] ?? {};
  // kube-controller-manager takes either one key pair for all signers or one for each; the user's argument wins.
  if (typeof extra["--cluster-signing-cert-file"] === "string") return {};
  const files = pkiFiles(node.paths);
  const pki = node.signing.separate
    ? { ca: { ...files.ca, crt: files.caSigner }, clientCa: { ...files.clientCa, crt: files.clientCaSigner } }
    : files;
  const signers = [
    ...(node.signing.clientCa
      ? [
          { name: "kube-apiserver-client", pair: pki.clientCa },
          { name: "kubelet-client", pair: pki.clientCa },
        ]
      : []),
    ...(node.signing.ca
      ? [
          { name: "kubelet-serving", pair: pki.ca },
          { name: "legacy-unknown", pair: pki.ca },
        ]
      : []),
  ];
  return Object.fromEntries(
    signers.flatMap(({ name, pair }) => [
      [`--cluster-signing-${name}-cert-file`, pair.crt],
      [`--cluster-signing-${name}-key-file`, pair.key],
    ]),
  );
}

export const kubeControllerManager: ComponentSpec = {
  name: "kube-controller-manager",
  wanted: (node) => node.role === "control-plane",
  render: withManualArgs(render),
  ready: (node, signal) =>
    whenHealthy(
      node,
      render(node).service,
      { scheme: "https", host: "--bind-address", port: ["--secure-port", "10257"] },
      signal,
    ),
};

import { readFile } from "node:fs/promises";
import { hostPort } from "@k8sd/lib/address.ts";
import { isLoopback } from "@k8sd/lib/ip.ts";
import { poll } from "@k8sd/lib/wait.ts";
import { stringify } from "yaml";
import { parseKubeconfig } from "../kube/kubeconfig.ts";
import { withAdmissionPlugins } from "./admission.ts";
import { auditLog } from "./audit-log.ts";
import { authenticationArguments, authenticationConfig, serviceAccountIssuer } from "./authentication.ts";
import { authorizationArguments } from "./authorization.ts";
import { cipherSuites, pkiFiles, replacementMarks } from "./certificates.ts";
import type { ComponentSpec, NodeSpec } from "./component.ts";
import { encryptionSettings } from "./encryption.ts";
import { healthy } from "./probe.ts";
import { componentService, effectiveArgument, withManualArgs } from "./service.ts";

/**
 * kube-apiserver lists the whole datastore before it is ready. This takes 2 to 5 s, and ten times that on a busy small
 * machine.
 */
const readyMs = 120_000;

function render(node: NodeSpec) {
  const { paths } = node;
  const pki = pkiFiles(paths);
  const marks = replacementMarks(paths);
  const address = node.addresses[0];
  const encryption = encryptionSettings(node);
  const audit = auditLog(node);
  const service = componentService(withAdmissionPlugins(node), {
    name: "kube-apiserver",
    description: "Kubernetes API server",
    after: ["k8s-datastore", "etcd"],
    stopTimeoutSeconds: 5,
    first: true,
    // It reads the other CA certificates again when they change.
    restartMarks: [marks.serviceAccountKey, marks.ca, marks.etcdCa, ...encryption.restartMarks],
    env: recordCheck(node),
    args: {
      "--advertise-address": address === undefined || isLoopback(address) ? undefined : address,
      "--allow-privileged": "true",
      "--anonymous-auth": "false",
      ...audit.args,
      ...authenticationArguments(node),
      ...authorizationArguments(node),
      "--client-ca-file": pki.clientCa.crt,
      ...encryption.args,
      ...datastoreArguments(node),
      "--kubelet-certificate-authority": pki.ca.crt,
      "--kubelet-client-certificate": pki.apiserverKubeletClient.crt,
      "--kubelet-client-key": pki.apiserverKubeletClient.key,
      "--kubelet-preferred-address-types": "InternalIP,Hostname,InternalDNS,ExternalDNS,ExternalIP",
      "--profiling": "false",
      "--proxy-client-cert-file": pki.frontProxyClient.crt,
      "--proxy-client-key-file": pki.frontProxyClient.key,
      "--request-timeout": "300s",
      "--requestheader-allowed-names": "front-proxy-client",
      "--requestheader-client-ca-file": pki.frontProxyCa.crt,
      "--requestheader-extra-headers-prefix": "X-Remote-Extra-",
      "--requestheader-group-headers": "X-Remote-Group",
      "--requestheader-username-headers": "X-Remote-User",
      "--secure-port": String(node.securePort),
      "--service-account-extend-token-expiration": node.security.profile === "cis" ? "false" : undefined,
      "--service-account-issuer": serviceAccountIssuer,
      "--service-account-key-file": pki.serviceAccountKey,
      "--service-account-signing-key-file": pki.serviceAccountKey,
      "--service-cluster-ip-range": node.network.serviceCidrs.join(","),
      "--tls-cert-file": pki.apiserver.crt,
      "--tls-cipher-suites": cipherSuites.join(","),
      "--tls-min-version": "VersionTLS12",
      "--tls-private-key-file": pki.apiserver.key,
    },
    files: [
      ...audit.files,
      // Authenticates bearer tokens that kube-apiserver does not know.
      { path: paths.authTokenWebhook, content: webhook(node, "k8s-token-auth-service", "webhook"), mode: 0o600 },
      // Authorizes certificates of nodes that are not members.
      {
        path: paths.authorizationWebhook,
        content: webhook(node, "k8s-node-auth-service", "node-webhook"),
        mode: 0o600,
      },
      authenticationConfig(node),
    ],
    reloads: [paths.authenticationConfig],
  });
  return {
    service,
    directories: [{ path: paths.confD, mode: 0o700 }, ...audit.directories],
  };
}

function datastoreArguments(node: NodeSpec): Readonly<Record<string, string | undefined>> {
  const { datastore, paths } = node;
  const pki = pkiFiles(paths);
  const servers = datastore.endpoints.join(",");
  if (datastore.engine === "external") {
    return {
      "--etcd-servers": servers,
      "--etcd-cafile": datastore.ca ? pki.etcdCa.crt : undefined,
      "--etcd-certfile": datastore.clientCertificate ? pki.etcdClient.crt : undefined,
      "--etcd-keyfile": datastore.clientCertificate ? pki.etcdClient.key : undefined,
    };
  }
  return {
    "--etcd-servers": servers,
    "--etcd-cafile": pki.etcdCa.crt,
    "--etcd-certfile": pki.apiserverEtcdClient.crt,
    "--etcd-keyfile": pki.apiserverEtcdClient.key,
  };
}

/** With these variables, `run-service` starts kube-apiserver only when an external etcd has the cluster's record. */
function recordCheck(node: NodeSpec): Readonly<Record<string, string>> {
  if (node.datastore.engine !== "external") return {};
  const args = datastoreArguments(node);
  const [ca, cert, key] = [args["--etcd-cafile"], args["--etcd-certfile"], args["--etcd-keyfile"]];
  return {
    K8SD_CLUSTER_RECORD: "k8sd/cluster",
    ETCDCTL_ENDPOINTS: node.datastore.endpoints.join(","),
    ...(ca && { ETCDCTL_CACERT: ca }),
    ...(cert && key && { ETCDCTL_CERT: cert, ETCDCTL_KEY: key }),
  };
}

/** The kubeconfig with which kube-apiserver calls k8sd on the same node. */
function webhook(node: NodeSpec, name: string, endpoint: string): string {
  return stringify({
    apiVersion: "v1",
    kind: "Config",
    clusters: [
      {
        name,
        cluster: {
          "certificate-authority": node.paths.clusterCert,
          server: `https://${node.k8sdAddress}/1.0/kubernetes/auth/${endpoint}`,
          "tls-server-name": "127.0.0.1",
        },
      },
    ],
    users: [{ name: "k8s-apiserver", user: {} }],
    contexts: [{ name: "webhook", context: { cluster: name, user: "k8s-apiserver" } }],
    "current-context": "webhook",
  });
}

/**
 * Throws kube-apiserver's own explanation while it is not ready.
 * @param address of any control plane; all use the same port
 */
export async function isApiServerReady(node: NodeSpec, address: string, signal: AbortSignal): Promise<true> {
  const port = effectiveArgument(render(node).service, "--secure-port", "6443");
  // Read at each attempt, because the file may be replaced meanwhile.
  const admin = parseKubeconfig(await readFile(node.paths.kubeconfig.admin, "utf8"));
  return healthy({
    url: `https://${hostPort(address, port)}/readyz?verbose`,
    signal,
    tls: { ca: admin.certificateAuthority, cert: admin.certificate, key: admin.key },
  });
}

export const kubeApiserver: ComponentSpec = {
  name: "kube-apiserver",
  wanted: (node) => node.role === "control-plane",
  render: withManualArgs(render),
  async ready(node, signal) {
    await poll((abort) => isApiServerReady(node, node.loopback, abort), {
      what: "see kube-apiserver ready",
      deadlineMs: readyMs,
      signal,
      remedy: "Look at the log of kube-apiserver.",
    });
  },
};

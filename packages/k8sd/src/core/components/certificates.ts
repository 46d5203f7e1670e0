import { join } from "node:path";
import type { Paths } from "../host/paths.ts";

/** Certificate and key files that the components' arguments refer to. */
export function pkiFiles(paths: Paths) {
  const pair = (directory: string, name: string) => ({
    crt: join(directory, `${name}.crt`),
    key: join(directory, `${name}.key`),
  });
  return {
    ca: pair(paths.pki, "ca"),
    clientCa: pair(paths.pki, "client-ca"),
    /** The first certificate of `ca` and `clientCa`, see `Signing`. */
    caSigner: join(paths.pki, "ca-signer.crt"),
    clientCaSigner: join(paths.pki, "client-ca-signer.crt"),
    frontProxyCa: pair(paths.pki, "front-proxy-ca"),
    frontProxyClient: pair(paths.pki, "front-proxy-client"),
    apiserver: pair(paths.pki, "apiserver"),
    apiserverKubeletClient: pair(paths.pki, "apiserver-kubelet-client"),
    apiserverEtcdClient: pair(paths.pki, "apiserver-etcd-client"),
    kubelet: pair(paths.pki, "kubelet"),
    serviceAccountKey: join(paths.pki, "serviceaccount.key"),
    etcdCa: pair(paths.etcdPki, "ca"),
    etcdServer: pair(paths.etcdPki, "server"),
    etcdPeer: pair(paths.etcdPki, "peer"),
    /** Supplied by the user for an external datastore. */
    etcdClient: pair(paths.etcdPki, "client"),
  };
}

/** Files that change after a replacement of keys or CAs that programs read only when they start. */
export function replacementMarks({ lock }: Pick<Paths, "lock">) {
  return {
    serviceAccountKey: join(lock, "replaced-serviceaccount-key"),
    ca: join(lock, "replaced-ca"),
    etcdCa: join(lock, "replaced-etcd-ca"),
  };
}

/** TLS 1.2 cipher suites with forward secrecy; those of TLS 1.3 are not configurable. */
export const cipherSuites = [
  "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
  "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
  "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
  "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
  "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305",
  "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305",
] as const;

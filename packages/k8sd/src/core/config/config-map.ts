import { type KeyObject, sign } from "node:crypto";
import { applyDefaults } from "./defaults.ts";
import type { ClusterConfig } from "./types.ts";

type Data = Readonly<Record<string, string>>;

/** Content of the ConfigMap `kube-system/k8sd-config`. Clients compare its strings, so their form is fixed. */
export function configMapData(config: ClusterConfig): Data {
  const { kubelet, network } = applyDefaults(config);
  const taints = kubelet["control-plane-taints"];
  const data: Readonly<Record<string, string | undefined>> = {
    "cloud-provider": kubelet["cloud-provider"],
    "cluster-dns": kubelet["cluster-dns"],
    "cluster-domain": kubelet["cluster-domain"],
    "control-plane-taints": taints && goJson(taints),
    "kube-proxy-enabled": String(network["kube-proxy-enabled"]),
  };
  return Object.fromEntries(Object.entries(data).filter((entry): entry is [string, string] => entry[1] !== undefined));
}

/** @param key an RSA key, whose signature of the same content is always the same */
export function signConfigMap(data: Data, key: KeyObject): Data {
  return { ...data, "k8sd-mac": sign("sha256", signedBytes(data), key).toString("base64") };
}

/** The bytes that the signature covers: compact JSON with sorted keys. */
export function signedBytes(data: Data): Buffer {
  return Buffer.from(goJson(Object.fromEntries(Object.entries(data).sort(([a], [b]) => (a < b ? -1 : 1)))));
}

/** Encodes JSON as Go does, which escapes HTML characters and two line separators. */
function goJson(value: object): string {
  const escaped = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(value).replace(/[<>&\u2028\u2029]/g, escaped);
}

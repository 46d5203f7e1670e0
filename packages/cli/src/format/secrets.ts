import type { ChangeSecretsRequest, EncryptionPhase, SecretsStatus } from "@k8sd/api-types";
import type { Output } from "./output.ts";
import type { YamlValue } from "./yaml.ts";

export const phaseText: Readonly<Record<EncryptionPhase, string>> = {
  read: "Step 1: all API servers learn the new key.",
  write: "Step 2: all API servers encrypt with the new key.",
  rewrite: "Step 3: all Secrets are written again.",
  erase: "Step 4: plain text is removed from the datastore's files.",
};

/** @param action the change that has just ended */
export function secretsOutput(status: SecretsStatus, action?: ChangeSecretsRequest["action"]): Output {
  const remains = status["external-datastore"]
    ? "Earlier snapshots, and the files and backups of the external datastore,"
    : "Earlier snapshots and backups";
  return {
    plain: () => (status.phase === undefined ? settledText(status) : progressText(status)),
    notes: () => (action === "enable" ? `${remains} can still contain Secrets from before the encryption.\n` : ""),
    json: () => status,
    yaml: () => status as unknown as YamlValue,
  };
}

export function progressText({ phase, "waiting-for": waiting }: SecretsStatus): string {
  const lines = waiting.map(({ node, reason }) => `Waiting for ${node}: ${reason}`);
  return [...(phase === undefined ? [] : [phaseText[phase]]), ...lines].join("\n");
}

function settledText({ encryption, key, secrets = { encrypted: 0, plain: 0 } }: SecretsStatus): string {
  const counts = `Stored Secrets: ${secrets.encrypted} encrypted, ${secrets.plain} in plain text.`;
  if (encryption === "custom") {
    return `kube-apiserver has your own --encryption-provider-config, which k8sd does not manage.\n${counts}`;
  }
  if (key === undefined) return `Secrets are not encrypted. Encrypt them with 'k8s secrets enable'.\n${counts}`;
  if (encryption === "off") {
    return `The cluster has a key for Secrets, but this node's kube-apiserver has no --encryption-provider-config.\n${counts}`;
  }
  const advice = secrets.plain > 0 ? " Encrypt the rest with 'k8s secrets enable'." : "";
  return `Secrets are encrypted with the key ${key.name}, created at ${key.created}.\n${counts}${advice}`;
}

import { type Problem, problem } from "./problems.ts";
import type { ClusterConfig } from "./types.ts";

type Networked = Pick<ClusterConfig, "network">;

/** True when packets between the Pods of different nodes are encrypted. */
export function isEncrypted({ network }: Networked): boolean {
  return network.enabled === true && network.encryption === "wireguard";
}

export function encryptionProblems({ network }: Networked): readonly Problem[] {
  const { encryption = "", enabled } = network;
  const key = "network.encryption";
  if (!["", "none", "wireguard"].includes(encryption)) {
    return [problem(key, `${key} must be one of: none, wireguard`, "Use wireguard or none.", encryption)];
  }
  if (encryption !== "wireguard" || enabled === true) return [];
  return [
    problem(
      key,
      `${key} requires network to be enabled`,
      "Set network.enabled to true, or network.encryption to none.",
    ),
  ];
}

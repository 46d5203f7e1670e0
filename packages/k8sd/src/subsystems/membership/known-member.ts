import type { ClusterMember } from "@k8sd/api-types";
import type { KnownMember } from "../../core/peers/roster.ts";

/** Reads the members in a control plane's response. */
export function knownMembers(members: readonly ClusterMember[]): readonly KnownMember[] {
  return members.flatMap(({ role, ...member }) =>
    role === "unknown"
      ? []
      : {
          id: member.id,
          name: member.name,
          role,
          state: member.state,
          addresses: member.addresses,
          k8sdAddress: member["k8sd-address"],
          ...(member["public-address"] === undefined ? {} : { publicAddress: member["public-address"] }),
          publicKeyFingerprint: member.key,
          ...(member["mesh-peer"] === undefined ? {} : { meshPeer: member["mesh-peer"] }),
          changedAt: member["changed-at"] ?? 0,
          podCidrs: member["pod-cidrs"],
        },
  );
}

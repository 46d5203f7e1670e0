import { normalizeAddress } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { isLoopback, normalizeIp } from "@k8sd/lib/ip.ts";
import { cleanHostname } from "../../../core/config/hostname.ts";
import type { NetworkInterface } from "../../../core/host/host.ts";
import type { Claim, MemberRecord } from "../../../core/ledger/records.ts";
import { type ContactOf, replaceRemedy } from "../../../core/mesh/contact.ts";

/**
 * Nodes normalize their name before they ask. Another spelling would be a second node with the same name to other
 * programs.
 */
export function refuseOddName({ name }: Pick<Claim, "name">): void {
  if (cleanHostname(name) === name) return;
  throw new AppError("invalid", `cannot accept a node as ${JSON.stringify(name)}: the name is not in lower case`, {
    field: "name",
  });
}

/**
 * etcd identifies members by their address, so removing a dead control plane would remove a living one with the same
 * address.
 */
export function refuseTakenAddress(
  { nodeId, name, role, k8sdAddress }: Pick<Claim, "nodeId" | "name" | "role" | "k8sdAddress">,
  members: readonly Pick<MemberRecord, "id" | "name" | "role" | "state" | "k8sdAddress">[],
  contact: ContactOf,
): void {
  if (role === "worker") return;
  const at = normalizeAddress(k8sdAddress);
  // A control plane with the same name is rejected elsewhere, with a better message.
  const other = members.find(
    (member) =>
      member.id !== nodeId &&
      member.role === "control-plane" &&
      member.state !== "removed" &&
      member.name !== name &&
      normalizeAddress(member.k8sdAddress) === at,
  );
  if (other === undefined) return;
  throw new AppError(
    "conflict",
    `cannot join as ${name}: ${other.name}, which is ${other.state}, has the address ${at}`,
    {
      field: "address",
      remedy:
        replaceRemedy(other.name, contact(other.id), "join again with the same token") ??
        "Give this node an address of its own with --address.",
    },
  );
}

/**
 * Machines from one template often share an address in a network of their own. Other nodes would then reach the wrong
 * machine.
 */
export function refuseSharedAddress(
  { name, addresses }: Pick<Claim, "name" | "addresses">,
  interfaces: readonly NetworkInterface[],
): void {
  const own = interfaces.flatMap((nic) => nic.addresses.map(({ address }) => address));
  const shared = addresses.filter((address) => !isLoopback(address) && own.includes(normalizeIp(address)));
  if (shared.length === 0) return;
  throw new AppError("conflict", `cannot accept ${name}: the control plane has the address ${shared.join(", ")} too`, {
    field: "address",
    remedy: "Use an address for this node that no other machine has, with --address.",
  });
}

import { readFile } from "node:fs/promises";
import { normalizeAddress } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { isLoopback, normalizeIp } from "@k8sd/lib/ip.ts";
import { pkiFiles } from "../../../core/components/certificates.ts";
import { cleanHostname } from "../../../core/config/hostname.ts";
import type { NetworkInterface } from "../../../core/host/host.ts";
import type { Paths } from "../../../core/host/paths.ts";
import type { Claim, MemberRecord } from "../../../core/ledger/records.ts";
import { type ContactOf, replaceRemedy } from "../../../core/mesh/contact.ts";
import type { SubjectAltNames } from "../../../core/pki/name-encoding.ts";
import { namesOf, readCertificates } from "../../../core/pki/x509.ts";

type Claimed = Pick<Claim, "name" | "role" | "addresses" | "k8sdAddress">;

/** The names and addresses in the certificate of this control plane's API server. */
export async function servedNames(paths: Paths): Promise<SubjectAltNames> {
  const file = pkiFiles(paths).apiserver.crt;
  return namesOf(readCertificates(await readFile(file, "utf8"), file)[0]);
}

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
 * A worker's certificates are signed by the CA that clients of the API server trust, with the name and addresses that
 * the worker claims. They must not allow the worker to impersonate the API server.
 */
export function refuseServed(
  { name, role, addresses }: Claimed,
  served: SubjectAltNames,
  members: readonly Pick<MemberRecord, "name" | "state">[],
): void {
  if (role !== "worker") return;
  // A member's name is rejected elsewhere, with a better message.
  const isMember = members.some((member) => member.name === name && member.state !== "removed");
  const taken = [
    ...(served.dns.includes(name) && !isMember ? [name] : []),
    ...addresses.filter((address) => !isLoopback(address) && served.ip.includes(normalizeIp(address))),
  ];
  if (taken.length === 0) return;
  throw new AppError("conflict", `cannot accept ${name}: the API server uses ${taken.join(", ")}`, {
    field: served.dns.includes(name) ? "name" : "address",
    remedy: "Use another name or address for this node, with --name and --address.",
  });
}

/**
 * etcd identifies members by their address, so removing a dead control plane would remove a living one with the same
 * address. A worker may reuse the address of a machine that is gone.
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

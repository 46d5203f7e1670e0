import type { MembersMovedRequest, MoveMemberRequest, MoveMemberResponse } from "@k8sd/api-types";
import { normalizeAddress, splitHostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { isIp } from "@k8sd/lib/ip.ts";
import type { Paths } from "../../core/host/paths.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import type { MemberRecord } from "../../core/ledger/records.ts";
import { type ContactOf, replaceRemedy } from "../../core/mesh/contact.ts";
import type { NodeContext } from "../../core/node/context.ts";
import { nodeIdOf } from "../../core/node/key.ts";
import type { Audit } from "../../core/node-db/audit.ts";
import { refuseTakenPeer } from "../../core/peers/mesh-members.ts";
import type { Roster } from "../../core/peers/roster.ts";
import { presentOf, readClusterSecrets } from "../../core/secrets/cluster-secrets.ts";
import { signableRequests, workerPki } from "../certificates/worker-pki.ts";
import { refuseServed, servedNames } from "../membership/join/refuse-taken-addresses.ts";

export interface MovesDeps extends Pick<NodeContext, "now" | "seal" | "connections"> {
  readonly paths: Paths;
  readonly roster: Pick<Roster, "members" | "replace">;
  readonly audit: Pick<Audit, "record">;
  readonly contact: ContactOf;
}

export type Moves = ReturnType<typeof createMoves>;

/** Handles address changes of other members. */
export function createMoves(deps: MovesDeps) {
  async function memberOf(key: string | undefined, members: readonly MemberRecord[]): Promise<MemberRecord> {
    const id = key === undefined ? undefined : nodeIdOf(key);
    const member = members.find((each) => each.id === id && each.publicKeyFingerprint === key);
    if (member?.state === "active") return member;
    throw new AppError("forbidden", "cannot change an address: the caller is not a member of this cluster");
  }

  return {
    /** Records a member's new address and signs its certificates for that address. */
    async move(
      request: MoveMemberRequest,
      { key, source }: { readonly key?: string; readonly source: string },
      signal: AbortSignal,
    ): Promise<MoveMemberResponse> {
      const ledger = createLedger(await deps.connections().datastore());
      const [members, config] = await Promise.all([ledger.members(signal), ledger.config(signal)]);
      const member = await memberOf(key, members);
      const { addresses, "k8sd-address": k8sdAddress, requests } = request;
      refuseAddresses(member, { addresses, k8sdAddress, source }, members, deps.contact);
      refuseServed({ ...member, addresses, k8sdAddress }, await servedNames(deps.paths), members);
      refuseTakenPeer({ id: member.id, meshPeer: request["mesh-peer"] }, members);
      if (config === undefined) throw new AppError("unavailable", "cannot change an address: no cluster is recorded");
      const claim = { ...member, addresses, k8sdAddress, nodeId: member.id, secret: "", source };
      const secrets =
        Object.keys(requests).length === 0 ? undefined : await readClusterSecrets(deps.paths, await deps.seal());
      const pki =
        secrets === undefined ? {} : workerPki(secrets, claim, signableRequests(secrets, requests), config, deps.now());
      const meshPeer = request["mesh-peer"] ?? member.meshPeer;
      await ledger.update(member.id, { addresses, k8sdAddress, ...(meshPeer && { meshPeer }) }, signal);
      const details = { from: member.addresses.join(", "), to: addresses.join(", "), source };
      deps.audit.record({ actor: `node ${member.id}`, action: "member.move", outcome: "ok", details });
      return { pki: presentOf(pki) };
    },

    /** Updates the roster with addresses from another member while the ledger is unavailable. */
    async moved({ members }: MembersMovedRequest): Promise<void> {
      const moved = new Map(members.map((member) => [member.id, member]));
      deps.roster.replace(
        deps.roster.members().map((known) => {
          const member = moved.get(known.id);
          return member === undefined
            ? known
            : { ...known, addresses: member.addresses, k8sdAddress: member["k8sd-address"] };
        }),
      );
    },
  };
}

function refuseAddresses(
  self: MemberRecord,
  { addresses, k8sdAddress, source }: Pick<MemberRecord, "addresses" | "k8sdAddress"> & { readonly source: string },
  members: readonly MemberRecord[],
  contact: ContactOf,
): void {
  const listener = splitHostPort(k8sdAddress);
  if (listener === undefined || ![...addresses, listener.host].every(isIp)) {
    throw new AppError("invalid", "cannot change an address: the new one is not an IP address", { field: "address" });
  }
  // The caller proves that it has its source address, whatever the ledger says: nodes may have swapped addresses.
  const proven = normalizeAddress(source);
  const claimed = addresses.filter((address) => address !== proven);
  const other = members.find(
    ({ id, state, addresses: taken }) =>
      id !== self.id && state !== "removed" && taken.some((address) => claimed.includes(address)),
  );
  if (other === undefined) return;
  throw new AppError("conflict", `cannot use the address of ${other.name}`, {
    field: "address",
    remedy:
      replaceRemedy(other.name, contact(other.id), "try again") ??
      `Choose another address for ${self.name} with 'k8s set-address'.`,
  });
}

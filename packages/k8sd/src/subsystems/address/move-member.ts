import type { MembersMovedRequest, MoveMemberRequest, MoveMemberResponse } from "@k8sd/api-types";
import { splitHostPort } from "@k8sd/lib/address.ts";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { isIp, normalizeIp } from "@k8sd/lib/ip.ts";
import { readPublicAddress } from "../../core/config/public-address.ts";
import type { Paths } from "../../core/host/paths.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import { listAddresses } from "../../core/ledger/member-addresses.ts";
import type { MemberRecord } from "../../core/ledger/records.ts";
import type { ContactOf } from "../../core/mesh/contact.ts";
import type { NodeContext } from "../../core/node/context.ts";
import { nodeIdOf } from "../../core/node/key.ts";
import type { Audit } from "../../core/node-db/audit.ts";
import { refuseTakenPeer } from "../../core/peers/mesh-members.ts";
import type { Roster } from "../../core/peers/roster.ts";
import { presentOf, readClusterSecrets } from "../../core/secrets/cluster-secrets.ts";
import { refuseForeignClaim } from "../certificates/claimed-names.ts";
import { readServedNames } from "../certificates/publish-served-names.ts";
import { signableRequests, workerPki } from "../certificates/worker-pki.ts";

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
      const datastore = await deps.connections().datastore();
      const ledger = createLedger(datastore);
      const [members, config] = await Promise.all([ledger.members(signal), ledger.config(signal)]);
      const member = await memberOf(key, members);
      const { "k8sd-address": k8sdAddress, requests } = request;
      const addresses = readAddresses(request);
      if (config === undefined) throw new AppError("unavailable", "cannot change an address: no cluster is recorded");
      const publicAddress = readPublicAddress(request["public-address"] ?? member.publicAddress ?? "");
      const claim = { ...member, addresses, k8sdAddress, publicAddress, nodeId: member.id, source };
      const details = { from: listAddresses(member), to: listAddresses(claim), source };
      const audit = (outcome: string): void =>
        deps.audit.record({ actor: `node ${member.id}`, action: "member.move", outcome, details });
      const served = await readServedNames(deps.paths, datastore, members, signal);
      try {
        await refuseForeignClaim(claim, { config, members, served, contact: deps.contact }, signal);
        refuseTakenPeer({ id: member.id, meshPeer: request["mesh-peer"] }, members);
      } catch (error) {
        audit(errorText(error));
        throw error;
      }
      const secrets =
        Object.keys(requests).length === 0 ? undefined : await readClusterSecrets(deps.paths, await deps.seal());
      const pki =
        secrets === undefined ? {} : workerPki(secrets, claim, signableRequests(secrets, requests), config, deps.now());
      const meshPeer = request["mesh-peer"] ?? member.meshPeer;
      await ledger.update(member.id, { addresses, k8sdAddress, publicAddress, ...(meshPeer && { meshPeer }) }, signal);
      audit("ok");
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

function readAddresses({ addresses, "k8sd-address": k8sdAddress }: MoveMemberRequest): readonly string[] {
  const listener = splitHostPort(k8sdAddress);
  if (listener !== undefined && [...addresses, listener.host].every(isIp)) return addresses.map(normalizeIp);
  throw new AppError("invalid", "cannot change an address: the new one is not an IP address", { field: "address" });
}

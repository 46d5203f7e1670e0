import { isDeepStrictEqual } from "node:util";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import type { Controller } from "../../core/operations/controller.ts";

/** Versions change at a start; this repeats a write that failed then. */
const periodMs = 3_600_000;

/** Keeps the program versions and the peer ID of this control plane in the ledger current, also after an upgrade. */
export function updateOwnRecord(
  nodeId: string,
  deps: {
    readonly datastore: () => Promise<Datastore>;
    readonly versions: (signal: AbortSignal) => Promise<Readonly<Record<string, string>>>;
    readonly meshPeer: string;
  },
): Controller {
  return {
    name: "update-own-record",
    reconcile: async (signal) => {
      const { meshPeer } = deps;
      const versions = await deps.versions(signal);
      const ledger = createLedger(await deps.datastore());
      const member = await ledger.member(nodeId, signal);
      const differs =
        member?.state === "active" && (!isDeepStrictEqual(member.versions, versions) || member.meshPeer !== meshPeer);
      if (differs) await ledger.update(nodeId, { versions, meshPeer }, signal);
      return periodMs;
    },
  };
}

import { isDeepStrictEqual } from "node:util";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import type { MemberRecord } from "../../../core/ledger/records.ts";
import { createLedgerStore } from "../../../core/ledger/store.ts";
import { rotationPrefix } from "../../../core/secrets/rotated-secrets.ts";

/** The last phase that a node has completed. */
export interface Progress {
  readonly nodeId: string;
  readonly phase: string;
  readonly incarnation: number;
  /** True when its release can change to another key of k8sd's API. */
  readonly followsApiKey?: boolean;
}

export const progressPrefix = `${rotationPrefix}nodes/`;

/** How far the members are in a replacement of the CAs. */
export function createProgress(connect: () => Promise<Datastore>) {
  /** The active members whose report of their present membership is missing, or not as wanted. */
  async function without(isWanted: (progress: Progress) => boolean, signal: AbortSignal): Promise<MemberRecord[]> {
    const datastore = await connect();
    const [members, all] = await Promise.all([
      createLedger(datastore).members(signal),
      createLedgerStore(datastore).list<Progress>(progressPrefix, signal),
    ]);
    const reports = new Map(all.map(({ value }) => [value.nodeId, value]));
    return members.filter(({ id, state, incarnation }) => {
      const progress = reports.get(id);
      return state === "active" && !(progress?.incarnation === incarnation && isWanted(progress));
    });
  }

  return {
    /** The members that have not completed the phase with this ID. */
    unready: (id: string, signal: AbortSignal) => without(({ phase }) => phase === id, signal),
    /** The members that would lose the control planes if the key of k8sd's API changed. */
    outdated: (signal: AbortSignal) => without(({ followsApiKey = false }) => followsApiKey, signal),

    /** Records that a node has completed a phase. */
    async complete(report: Omit<Progress, "incarnation">, signal: AbortSignal): Promise<void> {
      const datastore = await connect();
      const store = createLedgerStore(datastore);
      const key = `${progressPrefix}${report.nodeId}`;
      const member = await createLedger(datastore).member(report.nodeId, signal);
      const seen = await store.read<Progress>(key, signal);
      const value: Progress = { ...report, incarnation: member?.incarnation ?? 1 };
      if (!isDeepStrictEqual(seen?.value, value)) await store.swap([{ key, seen }], [{ key, value }], signal);
    },
  };
}

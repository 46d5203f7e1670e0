import { isDeepStrictEqual } from "node:util";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { createExclusive } from "@k8sd/lib/exclusive.ts";
import { readTextIfThere } from "@k8sd/lib/read-file.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { Paths } from "../../../core/host/paths.ts";
import { membersPrefix, type StoredMember } from "../../../core/ledger/records.ts";
import { type Revocation, revocationsPrefix } from "../../../core/ledger/revocations.ts";
import { storedOf } from "../../../core/ledger/store.ts";
import type { Controller } from "../../../core/operations/controller.ts";

/** The last incarnation of each removed node, by its ID. */
export type RemovedNodes = Readonly<Record<string, number>>;

/** What has ended in the cluster. A control plane keeps it in a file, because the datastore may be lost when a restore needs it. */
export interface Revoked {
  readonly nodes: RemovedNodes;
  readonly records: Readonly<Record<string, Revocation>>;
}

/** Gathers the changes of nodes that join together. */
const pauseMs = 200;

export async function readRevoked({ revocations }: Pick<Paths, "revocations">): Promise<Revoked> {
  const text = await readTextIfThere(revocations);
  try {
    return JSON.parse(text ?? "") as Revoked;
  } catch {
    // Missing or damaged. The ledger fills it again.
    return { nodes: {}, records: {} };
  }
}

export type RevocationsCopy = ReturnType<typeof createRevocationsCopy>;

export function createRevocationsCopy(paths: Pick<Paths, "revocations">) {
  const exclusive = createExclusive();

  /** Adds the ledger's to the file, which keeps removed nodes longer than their tombstones last. @returns the revision */
  const update = (datastore: Datastore, signal: AbortSignal): Promise<number> =>
    exclusive.run("revocations", signal, async () => {
      const members = await datastore.range({ prefix: membersPrefix }, { signal });
      const revocations = await datastore.range({ prefix: revocationsPrefix }, { signal });
      const known = await readRevoked(paths);
      const [nodes, records] = [{ ...known.nodes }, { ...known.records }];
      for (const kv of members.kvs) {
        const { id, state, incarnation } = storedOf<StoredMember>(kv).value;
        if (state === "removed") nodes[id] = Math.max(incarnation, nodes[id] ?? 0);
        // It has joined again.
        else if (state === "active") delete nodes[id];
      }
      for (const kv of revocations.kvs) {
        const { value } = storedOf<Revocation>(kv);
        if (value.at >= (records[value.key]?.at ?? 0)) records[value.key] = value;
      }
      const next: Revoked = { nodes, records };
      if (!isDeepStrictEqual(next, known)) {
        await writeFileAtomic({ path: paths.revocations, content: JSON.stringify(next), mode: 0o600 });
      }
      return members.revision;
    });

  return {
    update,
    controller: (connect: () => Promise<Datastore>): Controller => ({
      name: "copy-revocations",
      reconcile: async (signal) => {
        const datastore = await connect();
        const from = (await update(datastore, signal)) + 1;
        const seen = new AbortController();
        const options = { from, signal: AbortSignal.any([signal, seen.signal, datastore.closed]) };
        const changes = [membersPrefix, revocationsPrefix].map(async (prefix) => {
          for await (const { kind } of datastore.watch({ prefix }, options)) {
            if (kind === "events" || kind === "compacted") return;
          }
        });
        await Promise.race(changes).finally(() => seen.abort());
        return pauseMs;
      },
    }),
  };
}

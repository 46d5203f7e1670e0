import { readFile } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { pkiFiles } from "../../core/components/certificates.ts";
import type { Paths } from "../../core/host/paths.ts";
import type { MemberRecord } from "../../core/ledger/records.ts";
import { createLedgerStore } from "../../core/ledger/store.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { namesOf, readCertificates } from "../../core/pki/x509.ts";

const keyOf = (nodeId: string): string => `k8sd/served-names/${nodeId}`;
/** These names come from a join file or a supplied certificate, and rarely change. */
const periodMs = 3_600_000;

async function ownNames(paths: Paths): Promise<readonly string[]> {
  const file = pkiFiles(paths).apiserver.crt;
  const { dns, ip } = namesOf(readCertificates(await readFile(file, "utf8"), file)[0]);
  return [...dns, ...ip];
}

/** The names and addresses in the certificates of this control plane's API server and of the others. */
export async function readServedNames(
  paths: Paths,
  datastore: Pick<Datastore, "range" | "txn">,
  members: readonly Pick<MemberRecord, "id" | "role" | "state">[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const keys = members.flatMap(({ id, role, state }) => (role !== "worker" && state !== "removed" ? [keyOf(id)] : []));
  const found = await createLedgerStore(datastore).readAll(keys, signal);
  return [...(await ownNames(paths)), ...found.flatMap((stored) => (stored?.value ?? []) as readonly string[])];
}

/** Tells the other control planes the names that only this API server has, so that they sign none of them for a worker. */
export function publishServedNames(self: () => LocalNode, datastore: () => Promise<Datastore>): Controller {
  return {
    name: "publish-served-names",
    reconcile: async (signal) => {
      const { nodeId, spec, config } = self();
      const { "extra-sans": added = [], "removed-sans": removed = [] } = config.apiserver;
      // The ledger has these already, and knows when they change.
      const recorded = [...spec.addresses, ...added, ...removed];
      const value = (await ownNames(spec.paths)).filter((name) => !recorded.includes(name));
      const store = createLedgerStore(await datastore());
      const key = keyOf(nodeId);
      if (!isDeepStrictEqual((await store.read(key, signal))?.value, value))
        await store.write([{ key, value }], signal);
      return periodMs;
    },
  };
}

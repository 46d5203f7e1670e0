import { bulkCallOptions } from "@k8sd/datastore/client/calls.ts";
import type { Datastore, Revision } from "@k8sd/datastore/client/datastore.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { forEachParallel } from "./batches.ts";

/** Each put raises the revision by one; parallel writes share an fsync. */
const writesInFlight = 128;
const progressEvery = 1_000;
/** More would take minutes of writes; the datastore then has to be created with a higher revision. */
const maxRaise = 2_000_000;
const scratch: RevisionWrite = { key: "raise-revision", value: "", stays: false };

/** The key that is written repeatedly to raise the revision. */
export interface RevisionWrite {
  readonly key: string;
  readonly value: string;
  readonly stays: boolean;
}

/** Why a datastore cannot reach a revision by writes. */
export function raiseProblem(
  missing: number,
  to: Revision,
): { readonly message: string; readonly remedy: string } | undefined {
  if (missing <= maxRaise) return undefined;
  return {
    message: `its revision is ${missing} below the source's`,
    remedy: `create it from an empty snapshot with etcdutl snapshot restore --bump-revision ${to} --mark-compacted`,
  };
}

/** Writes to a datastore until its revision is at least `to`. */
export async function raiseRevision(
  store: Datastore,
  to: Revision,
  signal: AbortSignal,
  { key, value, stays }: RevisionWrite = scratch,
  progress?: (done: number, of: number) => void,
): Promise<void> {
  const at = async () => (await store.range({ key }, bulkCallOptions(signal))).revision;
  const missing = to - (await at());
  if (missing <= 0) return;
  const problem = raiseProblem(missing, to);
  if (problem !== undefined) {
    const { message, remedy } = problem;
    throw new AppError("conflict", `cannot copy to the datastore: ${message}`, { remedy });
  }
  let left = missing;
  await forEachParallel(writesInFlight, new Array(missing).keys(), async () => {
    left -= 1;
    if (left % progressEvery === 0) progress?.(missing - left, missing);
    await store.txn({ success: [{ op: "put", key, value }] }, bulkCallOptions(signal));
  });
  if (!stays) await store.txn({ success: [{ op: "delete", range: { key } }] }, bulkCallOptions(signal));
}

/** All keys of a copy need revisions above those that clients of its source know. */
export function refuseOvertaken(last: Revision, floor: Revision): void {
  if (last < floor) return;
  throw new AppError(
    "conflict",
    `cannot copy the datastore: it reached revision ${last}, and its copy began at ${floor}`,
    { remedy: "try again when less is written" },
  );
}

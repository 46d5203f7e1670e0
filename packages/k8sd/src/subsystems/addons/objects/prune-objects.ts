import { poll } from "@k8sd/lib/wait.ts";
import type { UserObject } from "../content.ts";
import type { Run } from "../run.ts";
import { readLive } from "./cluster.ts";
import { createDataCheck } from "./holds-data.ts";
import { isCustom, isFoundation, keyOf, type ObjectId, titleOf } from "./object-id.ts";
import { byApplyOrder } from "./order.ts";
import { keepAnnotation } from "./ownership.ts";

const finalizersMs = 30_000;

export const isMarkedToKeep = (live: UserObject): boolean => live.metadata.annotations?.[keepAnnotation] === "keep";

/** Deletes objects that are still the add-on's, and reports those that have to stay. */
export async function pruneObjects(
  ids: readonly ObjectId[],
  isOwn: (live: UserObject) => boolean,
  run: Run,
): Promise<void> {
  if (ids.length === 0) return;
  const { kube, discovery, signal } = run;
  const dataIn = await createDataCheck(run);
  const sorted = ids.toSorted(byApplyOrder).toReversed();
  const usedBy = sorted.some(isFoundation) ? await run.objectsOfOthers() : new Map<string, string>();

  async function prune(id: ObjectId): Promise<boolean> {
    const [resource, live] = [await discovery.ofKind(id), await readLive(id, run)];
    if (resource === undefined || live === undefined || !isOwn(live)) return false;
    if (live.metadata.deletionTimestamp !== undefined) return true;
    const other = isFoundation(id) ? usedBy.get(keyOf(id)) : undefined;
    const reason =
      (await dataIn(live)) ??
      (other && `the add-on ${other} has it too`) ??
      (isMarkedToKeep(live) ? `it has the annotation ${keepAnnotation}` : undefined);
    if (reason === undefined) await kube.delete(resource, id, { uid: live.metadata.uid ?? "", cascades: true, signal });
    else run.keep(`${titleOf(id)}: ${reason}`);
    return reason === undefined;
  }

  const deleted: ObjectId[] = [];
  for (const id of sorted.filter(isCustom)) if (await prune(id)) deleted.push(id);
  // Their finalizers need the operators, which are deleted next.
  for (const id of run.wanted.order === "force-remove" ? [] : deleted) {
    await poll(async () => ((await readLive(id, run)) === undefined ? true : undefined), {
      what: `see ${titleOf(id)} deleted`,
      remedy: "Its finalizers wait for an operator. 'k8s addon remove --force' does not wait for them.",
      deadlineMs: finalizersMs,
      intervalMs: 500,
      signal,
    });
  }
  for (const id of sorted.filter((each) => !isCustom(each))) await prune(id);
}

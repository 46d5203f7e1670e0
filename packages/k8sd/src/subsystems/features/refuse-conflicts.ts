import { AppError } from "@k8sd/lib/app-error.ts";
import type { KubeObject } from "../../core/kube/resources.ts";
import { titleOf } from "./common/compare-object.ts";
import { isOurs, otherOwner, sharedKinds } from "./common/ownership.ts";
import type { ObjectId } from "./common/records.ts";

/** Refuses objects of the same names that k8sd did not create or that another tool has taken over, and those that are still being deleted. */
export function refuseConflicts(existing: readonly { readonly id: ObjectId; readonly actual: KubeObject }[]): void {
  const foreign = existing.filter(({ id, actual }) => !isOurs(actual) && !sharedKinds.has(id.kind));
  if (foreign.length > 0) {
    const names = foreign.map(({ id }) => titleOf(id)).join(", ");
    const owners = [...new Set(foreign.flatMap(({ actual }) => otherOwner(actual) ?? []))];
    const whose = owners.length === 0 ? "" : ` (they belong to ${owners.join(", ")})`;
    throw new AppError("conflict", `these objects exist already, and k8sd did not create them: ${names}${whose}`, {
      remedy: "Delete them, or disable this feature.",
    });
  }
  const leaving = existing.find(({ actual }) => actual.metadata?.deletionTimestamp !== undefined);
  if (leaving === undefined) return;
  throw new AppError("unavailable", `the earlier ${titleOf(leaving.id)} is still being deleted`);
}

import { AppError } from "@k8sd/lib/app-error.ts";
import type { Notices } from "./notices.ts";

/** Unmet while the datastore of a control plane does not have the cluster's data. */
export const dataCondition = "DatastoreIntact";

/** Throws while the data is lost, so that nobody takes an empty datastore for a cluster without members. */
export function refuseLostData(notices: Pick<Notices, "all">): void {
  const lost = notices.all().find(({ name, harmless }) => name === dataCondition && !harmless);
  if (lost !== undefined)
    throw new AppError("unavailable", `cannot use the datastore: ${lost.message}`, { retryable: false });
}

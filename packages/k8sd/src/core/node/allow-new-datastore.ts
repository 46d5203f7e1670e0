import { removeFile, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { Paths } from "../host/paths.ts";

type MarkPath = Pick<Paths, "newDatastoreMark">;

/** Lets the node's datastore start without data, which `run-service` refuses otherwise. */
export function allowNewDatastore({ newDatastoreMark }: MarkPath): Promise<void> {
  return writeFileAtomic({ path: newDatastoreMark, content: "", mode: 0o600 });
}

export function forbidNewDatastore({ newDatastoreMark }: MarkPath): Promise<void> {
  return removeFile(newDatastoreMark);
}

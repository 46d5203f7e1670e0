import type { DatastoreSpec } from "./component.ts";

/** The datastore type as users know it: k8s-datastore over a user's database is an external datastore. */
export function datastoreKind({ engine }: DatastoreSpec): "sqlite" | "etcd" | "external" {
  return engine === "postgres" ? "external" : engine;
}

import type { DatastoreMember, DatastoreReport } from "@k8sd/api-types";
import { expect, test } from "vitest";
import { datastoreState } from "../../../src/format/datastore.ts";

const voter: DatastoreMember = { name: "n1", address: "", role: "voter" };

test.each<[Partial<DatastoreReport>, string, string]>([
  [{ warnings: ["the disk is 85 % full"] }, "ok", "healthy"],
  [{ members: [voter, voter, { ...voter, problem: "off" }] }, "warning", "degraded: 2 of 3 members respond"],
  [{ degraded: "n3 sees no leader" }, "warning", "degraded: n3 sees no leader"],
  [{ fault: "the datastore is full", alarms: ["NOSPACE"] }, "failed", "the datastore is full"],
  [{ problem: "connection refused" }, "failed", "connection refused"],
])("the state of a datastore with %j is %s", (facts, state, text) => {
  const report: DatastoreReport = { engine: "etcd", endpoints: [], alarms: [], members: [voter], ...facts };
  expect(datastoreState(report)).toEqual({ state, text });
});

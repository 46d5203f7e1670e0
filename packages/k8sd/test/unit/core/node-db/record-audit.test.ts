import { expect, test } from "vitest";
import type { AuditEntry } from "../../../../src/core/node-db/audit.ts";
import { recordAudit } from "../../../../src/core/node-db/record-audit.ts";

type Entry = Omit<AuditEntry, "at">;

async function entriesOf(result: Promise<unknown>): Promise<readonly Entry[]> {
  const entries: Entry[] = [];
  const audit = { record: (entry: Entry) => void entries.push(entry) };
  recordAudit(audit, { actor: "root", source: "unix" }, { action: "cluster.recover", details: { epoch: 1 } }, result);
  await result.catch(() => {});
  await Promise.resolve();
  return entries;
}

test("recordAudit records the beginning and the outcome of an action with its actor and source", async () => {
  const entry = { actor: "root", action: "cluster.recover", details: { epoch: 1, source: "unix" } };
  expect(await entriesOf(Promise.resolve())).toEqual([
    { ...entry, outcome: "begun" },
    { ...entry, outcome: "ok" },
  ]);
  expect(await entriesOf(Promise.reject(new Error("the disk is full")))).toEqual([
    { ...entry, outcome: "begun" },
    { ...entry, outcome: "the disk is full" },
  ]);
});

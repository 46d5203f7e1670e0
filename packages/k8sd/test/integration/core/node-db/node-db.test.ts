import { mkdtemp, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { createIdentityStore } from "../../../../src/core/node-db/identity.ts";
import { createJournal } from "../../../../src/core/node-db/journal.ts";
import { migrations } from "../../../../src/core/node-db/migrations.ts";
import { openNodeDb } from "../../../../src/core/node-db/node-db.ts";
import { storedAsIs } from "../../../../src/core/operations/plan.ts";

let directory: string;
let file: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "node-db-"));
  file = join(directory, "state", "node.db");
});
afterEach(() => rm(directory, { recursive: true, force: true }));

describe("openNodeDb", () => {
  test("creates a durable, private database with the newest schema", async () => {
    using db = openNodeDb(file);
    expect(db.pragma("journal_mode", { simple: true })).toBe("wal");
    expect(db.pragma("synchronous", { simple: true })).toBe(2);
    expect(db.pragma("user_version", { simple: true })).toBe(migrations.length);
    expect((await stat(join(directory, "state"))).mode & 0o777).toBe(0o700);
    for (const each of [file, `${file}-wal`]) expect((await stat(each)).mode & 0o777).toBe(0o600);
  });

  test("opens an existing database", () => {
    {
      using db = openNodeDb(file);
      createIdentityStore(db, storedAsIs()).commit({ id: "a", clusterId: "c", node: { name: "n1" } }, 1);
    }
    using db = openNodeDb(file);
    expect(createIdentityStore(db, storedAsIs()).read()).toEqual({ id: "a", clusterId: "c", node: { name: "n1" } });
  });

  test("rejects the database of a newer k8sd", () => {
    {
      using db = openNodeDb(file);
      db.pragma(`user_version = ${migrations.length + 1}`);
    }
    expect(() => openNodeDb(file)).toThrow(/its schema version \d+ is newer than \d+/);
  });
});

describe("identity store", () => {
  test("has at most one identity", () => {
    using db = openNodeDb(file);
    const identity = createIdentityStore<{ name: string }>(db, storedAsIs());
    expect(identity.read()).toBeUndefined();
    identity.commit({ id: "a", clusterId: "c", node: { name: "n1" } }, 1);
    identity.commit({ id: "b", clusterId: "c", node: { name: "n2" } }, 2);
    expect(identity.read()).toEqual({ id: "b", clusterId: "c", node: { name: "n2" } });
    identity.clear();
    expect(identity.read()).toBeUndefined();
  });
});

describe("journal", () => {
  const operation = { id: "o1", requestId: "r1", kind: "bootstrap", plan: "{}", secret: "hidden" };

  test("keeps a step, its note and the secret until the operation ends", () => {
    using db = openNodeDb(file);
    let time = 5;
    const journal = createJournal(db, () => time);
    journal.begin(operation);
    journal.step("o1", 0, "started");
    journal.note("o1", 0, '{"made":1}');
    time += 40;
    journal.step("o1", 0, "done");
    expect(journal.steps("o1")).toEqual([{ step: 0, state: "done", note: '{"made":1}', elapsedMs: 40 }]);
    expect(journal.secret("o1")).toBe("hidden");
    expect(journal.unfinished().map(({ id }) => id)).toEqual(["o1"]);
    journal.finish("o1", "done", { result: "{}" });
    expect(journal.secret("o1")).toBeUndefined();
    expect(journal.unfinished()).toEqual([]);
    expect(journal.byRequest("r1")).toMatchObject({ id: "o1", state: "done", finishedAt: 45 });
  });

  test("commits a step together with other writes, or neither", () => {
    using db = openNodeDb(file);
    const journal = createJournal(db, () => 5);
    const identity = createIdentityStore<object>(db, storedAsIs());
    journal.begin(operation);
    journal.step("o1", 0, "started");
    const failing = () => {
      identity.commit({ id: "a", clusterId: "c", node: {} }, 1);
      throw new Error("disk full");
    };
    expect(() => journal.commit("o1", 0, failing)).toThrow("disk full");
    expect(identity.read()).toBeUndefined();
    expect(journal.steps("o1")[0]?.state).toBe("started");
    journal.commit("o1", 0, () => identity.commit({ id: "a", clusterId: "c", node: {} }, 1));
    expect(identity.read()?.id).toBe("a");
    expect(journal.steps("o1")[0]?.state).toBe("done");
  });

  test("prunes old finished operations, but never an unfinished one", () => {
    using db = openNodeDb(file);
    let time = 0;
    const journal = createJournal(db, () => {
      time += 1;
      return time;
    });
    journal.begin({ ...operation, secret: undefined });
    for (let index = 0; index < 250; index += 1) {
      const id = `later-${index}`;
      journal.begin({ id, requestId: id, kind: "bootstrap", plan: "{}", secret: undefined });
      journal.finish(id, "undone", {});
    }
    expect(journal.byId("o1")?.state).toBe("running");
    expect(journal.byId("later-0")).toBeUndefined();
    expect(journal.byId("later-249")).toBeDefined();
  });
});

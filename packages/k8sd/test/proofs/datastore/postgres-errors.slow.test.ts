import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { bytes, defaults, etcdCalls } from "../../../../datastore/test/proofs/support/etcd-calls.ts";
import { openConnection } from "../../../../datastore/test/proofs/support/grpc-client.ts";
import {
  databaseArgs,
  limitedUser,
  type Postgres,
  startPostgres,
} from "../../../../datastore/test/proofs/support/postgres.ts";
import { startEngine } from "../../../../datastore/test/proofs/support/servers.ts";
import { temporaryFolder } from "../../../../datastore/test/support/engine-process.ts";
import { databaseProblems, dropDatabase, newDatabaseProblems } from "../../../src/core/datastore/external/postgres.ts";

let postgres: Postgres;
let url: string;
beforeAll(async () => {
  postgres = await startPostgres();
  url = await postgres.database();
  await postgres.run(url, `CREATE ROLE ${limitedUser} LOGIN PASSWORD 'right-word'`);
});
afterAll(() => postgres?.[Symbol.asyncDispose]());

const check = (database: string) => databaseProblems(database, AbortSignal.timeout(240_000));
const as = (password: string) => url.replace("k8s@", `${limitedUser}:${password}@`);

describe("database check", () => {
  test("accepts an empty database and leaves nothing in it", async () => {
    expect(await check(url)).toEqual([]);
    expect(await postgres.run(url, "SELECT nspname FROM pg_namespace WHERE nspname LIKE 'k8s%'")).toEqual([]);
  });

  const refused: readonly [string, () => string, RegExp, RegExp][] = [
    [
      "an unreachable server",
      () => "postgres://k8s:hidden-word@127.0.0.1:1/x",
      /cannot reach PostgreSQL: .*ECONNREFUSED/,
      /runs/,
    ],
    ["a missing database", () => url.replace(/test_\w+/, "nothing"), /"nothing" does not exist/, /CREATE DATABASE/],
    ["a wrong password", () => as("hidden-word"), /login failed/, /user and password/],
    [
      "a user who may not create a schema",
      () => as("right-word"),
      /limited may not create a schema/,
      /GRANT CREATE ON/,
    ],
  ];
  test.each(refused)("reports %s", async (_what, database, message, remedy) => {
    const problems = await check(database());
    expect(problems).toEqual([
      { message: expect.stringMatching(message) as string, remedy: expect.stringMatching(remedy) as string },
    ]);
    expect(JSON.stringify(problems)).not.toMatch(/hidden-word|right-word/);
  });

  test("k8s-datastore reports the same problem and exits without printing the password", async () => {
    await using folder = await temporaryFolder();
    const args = await databaseArgs(folder.path, as("right-word"));
    const started = startEngine({ dataDir: folder.path, args });
    await expect(started).rejects.toThrow(/permission denied for database .*\. .*GRANT CREATE/s);
    await expect(started).rejects.not.toThrow("right-word");
  });

  test("reports the schema of an earlier server as not new, until it is dropped; other tables stay", async () => {
    await using folder = await temporaryFolder();
    const own = await postgres.database();
    await postgres.run(own, "CREATE TABLE theirs (a int)");
    await using server = await startEngine({ dataDir: folder.path, args: await databaseArgs(folder.path, own) });
    await server.kill("SIGTERM");
    const signal = AbortSignal.timeout(240_000);
    expect(await databaseProblems(own, signal)).toEqual([]);
    expect(await newDatabaseProblems(own, signal)).toMatchObject([
      {
        message: expect.stringContaining("already has a schema k8s_datastore"),
        remedy: expect.stringContaining("DROP"),
      },
    ]);
    await dropDatabase(own, signal);
    expect(await newDatabaseProblems(own, signal)).toEqual([]);
    expect(await postgres.run(own, "SELECT tablename FROM pg_tables WHERE tablename = 'theirs'")).toHaveLength(1);
  });

  test("k8s-datastore stops when the database went back to an older revision", async () => {
    await using folder = await temporaryFolder();
    const own = await postgres.database();
    await using server = await startEngine({ dataDir: folder.path, args: await databaseArgs(folder.path, own) });
    const connection = openConnection(server.endpoint);
    for (let at = 0; at < 3; at++) await etcdCalls(connection).put({ ...defaults.put, key: bytes("a") });
    connection.close();
    await postgres.run(own, "UPDATE k8s_datastore.state SET revision = revision - 1");
    await expect
      .poll(() => server.output(), { timeout: 120_000 })
      .toContain("cannot continue with this database: it went back from revision 4 to 3");
  });

  test("k8s-datastore stops promptly on SIGTERM after it served requests", async () => {
    await using folder = await temporaryFolder();
    const args = await databaseArgs(folder.path, await postgres.database());
    await using server = await startEngine({ dataDir: folder.path, args });
    const connection = openConnection(server.endpoint);
    await etcdCalls(connection).put({ ...defaults.put, key: bytes("a") });
    await etcdCalls(connection).range({ ...defaults.range, key: bytes("a") });
    connection.close();
    // A service manager would kill a hanging server after 30 s.
    const slow = new Promise((resolve) => setTimeout(resolve, 15_000, "hangs"));
    expect(await Promise.race([server.kill("SIGTERM"), slow])).toEqual({ code: 0, signal: null });
  });

  test("reports a database that contains a cluster", async () => {
    await using folder = await temporaryFolder();
    await using server = await startEngine({ dataDir: folder.path, args: await databaseArgs(folder.path, url) });
    const connection = openConnection(server.endpoint);
    await etcdCalls(connection).put({ ...defaults.put, key: bytes("/registry/a") });
    connection.close();
    expect((await check(url))[0]?.message).toContain("is not empty: its schema k8s_datastore contains 1 keys");
  });
});

import { afterAll, beforeAll, describe } from "vitest";
import { etcdctlTests } from "./etcdctl/suite.ts";
import { databaseArgs, type Postgres, startPostgres } from "./support/postgres.ts";
import { etcdPrograms } from "./support/servers.ts";

const newest = async () => (await etcdPrograms()).etcdctl;
const earlier = async () => (await etcdPrograms("etcd-3.5")).etcdctl;

etcdctlTests("etcdctl 3.5", earlier);

describe("PostgreSQL backend", () => {
  let postgres: Postgres;
  beforeAll(async () => {
    postgres = await startPostgres();
  });
  afterAll(() => postgres?.[Symbol.asyncDispose]());
  const args = async (folder: string) => databaseArgs(folder, await postgres.database());

  etcdctlTests("etcdctl 3.6", newest, args);
  etcdctlTests("etcdctl 3.5", earlier, args);
});

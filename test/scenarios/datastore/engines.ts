import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { type EtcdCalls, etcdCalls } from "../../../packages/datastore/test/proofs/support/etcd-calls.ts";
import { openConnection } from "../../../packages/datastore/test/proofs/support/grpc-client.ts";
import { databaseArgs, startPostgres } from "../../../packages/datastore/test/proofs/support/postgres.ts";
import {
  etcdPrograms,
  type Server,
  startEngine,
  startEtcd,
} from "../../../packages/datastore/test/proofs/support/servers.ts";
import { freePort } from "../../../packages/datastore/test/support/free-ports.ts";

/** A datastore for kube-apiserver. */
export interface Engine extends AsyncDisposable {
  readonly endpoint: string;
  /** Each kills a process with SIGKILL and restarts it. */
  readonly faults: readonly (() => Promise<void>)[];
  /** Restarts the datastore, and runs `act` on it while kube-apiserver is disconnected. */
  away(act: (calls: EtcdCalls) => Promise<void>): Promise<void>;
  /** Resident memory of the server, in MiB. */
  resident(): Promise<number>;
}

export const engineNames = ["sqlite", "managed etcd", "PostgreSQL"] as const;
export type EngineName = (typeof engineNames)[number];

/** The environment that snap/bin/k8s-datastore sets. */
const asInProduct = {
  NODE_OPTIONS: "--max-semi-space-size=4 --max-old-space-size=256",
  MALLOC_ARENA_MAX: "1",
  MALLOC_TRIM_THRESHOLD_: "131072",
  MALLOC_MMAP_THRESHOLD_: "131072",
};

/** @param vacuumSeconds the interval of PostgreSQL's autovacuum, which makes the space of compacted rows reusable */
export async function openEngine(name: EngineName, folder: string, vacuumSeconds?: number): Promise<Engine> {
  await using stack = new AsyncDisposableStack();
  const dataDir = join(folder, "data");
  const ports = { client: await freePort(), peer: await freePort() };
  const postgres = name === "PostgreSQL" ? stack.use(await startPostgres()) : undefined;
  const args = postgres === undefined ? [] : await databaseArgs(folder, await postgres.database());
  if (postgres !== undefined && vacuumSeconds !== undefined) {
    const url = await postgres.database();
    await postgres.run(url, `ALTER SYSTEM SET autovacuum_naptime = ${vacuumSeconds}`);
    await postgres.restart();
  }
  const { etcd } = await etcdPrograms();
  const start = (port = ports.client) =>
    name === "managed etcd"
      ? startEtcd(etcd, dataDir, { ...ports, client: port })
      : startEngine({ dataDir, port, args, env: asInProduct });
  let server: Server = await start();
  stack.defer(() => server[Symbol.asyncDispose]());
  const restart = async () => {
    await server.kill("SIGKILL");
    server = await start();
  };
  const owned = stack.move();
  return {
    endpoint: server.endpoint,
    faults: postgres === undefined ? [restart, restart, restart] : [restart, () => postgres.crash(), restart],
    async away(act) {
      await server.kill("SIGKILL");
      server = await start(await freePort());
      const connection = openConnection(server.endpoint);
      try {
        await act(etcdCalls(connection));
      } finally {
        connection.close();
        await restart();
      }
    },
    async resident() {
      const status = await readFile(join("/proc", String(server.pid), "status"), "utf8").catch(() => "");
      return Number(/^VmRSS:\s+(\d+)/m.exec(status)?.[1] ?? 0) / 1024;
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

import { mkdirSync } from "node:fs";
import { performance } from "node:perf_hooks";
import { errorCode } from "@k8sd/lib/app-error.ts";
import type { Backend, BackendDeps } from "../mvcc/backend.ts";
import { lostStore } from "../mvcc/lost-store.ts";
import { createWatchHub } from "../mvcc/watch-hub.ts";
import { createCommitQueue } from "./commit-queue.ts";
import { createCompactor } from "./compactor.ts";
import { createLeases } from "./leases.ts";
import { createMaintenance } from "./maintenance.ts";
import { createQuota } from "./quota.ts";
import { openDatabases } from "./schema.ts";
import { createStore } from "./store.ts";
import { findStoreDamage, storeFile } from "./store-files.ts";
import { openWal } from "./wal.ts";

export interface SqliteOptions {
  readonly dataDir: string;
  readonly quotaBytes: number;
  readonly initialRevision: number;
  readonly mustExist?: boolean;
}

/** A store in a local file, which only this process may open. */
export function createSqliteBackend(options: SqliteOptions, deps: BackendDeps): Backend {
  const file = storeFile(options.dataDir);
  const damage = options.mustExist ? findStoreDamage(file) : undefined;
  if (damage !== undefined) throw lostStore(`${damage.path} is ${damage.state}`);
  try {
    return openBackend(file, options, deps);
  } catch (error) {
    if (!/^SQLITE_(CORRUPT|NOTADB)/.test(String(errorCode(error)))) throw error;
    throw lostStore(`${file} is damaged`, error);
  }
}

function openBackend(file: string, options: SqliteOptions, { log, broken }: BackendDeps): Backend {
  mkdirSync(options.dataDir, { recursive: true, mode: 0o700 });
  const databases = openDatabases(file, options.initialRevision, log);
  const { db, reader } = databases;
  const wal = openWal(db, log);
  const { durable, batch, ...store } = createStore(db, reader);
  const watches = createWatchHub(durable);
  const now = (): number => performance.now();
  const queue = createCommitQueue({ store, wal, log, now, published: watches.publish, broken });
  const leases = createLeases({ db, batch, queue, log, now });
  const compactor = createCompactor({ db, durable, batch, queue, log });
  compactor.resume();
  log.info({ revision: durable.revision(), compactRevision: durable.compactRevision() }, "Opened datastore");

  return {
    clusterId: durable.clusterId,
    memberId: durable.memberId,
    revision: durable.revision,
    read(run) {
      queue.noteRead();
      return run(durable);
    },
    batch,
    submit: queue.submit,
    watches,
    caughtUp: () => undefined,
    leases,
    compact: compactor.compact,
    quota: createQuota(db, queue, options.quotaBytes, log),
    maintenance: createMaintenance({ db, durable, queue, wal }),
    async stop() {
      leases.stop();
      await compactor.stop();
      await leases.checkpoint();
      await queue.close();
      await wal.finish();
      databases.close();
      wal.close();
    },
  };
}

import { randomUUID } from "node:crypto";
import type { Backend, BackendDeps } from "../mvcc/backend.ts";
import type { StoreState } from "../mvcc/store-state.ts";
import { executeCompaction } from "../mvcc/txn.ts";
import { createWatchHub, type WatchHub } from "../mvcc/watch-hub.ts";
import { createConnect } from "./connection.ts";
import { createFollower } from "./follower.ts";
import { createKeeper } from "./keeper.ts";
import { createLeases } from "./leases.ts";
import { createMaintenance } from "./maintenance.ts";
import { createQuota } from "./quota.ts";
import { createReaders, type Readers } from "./readers.ts";
import { prepareSchema, requireStore, stateColumns, toState } from "./schema.ts";
import { createSession, planOnce } from "./session.ts";
import { createWriter } from "./writer.ts";

export interface PostgresOptions {
  /** May contain a password. */
  readonly url: string;
  /** Holds snapshot files while they are sent. */
  readonly dataDir: string;
  readonly initialRevision: number;
  readonly mustExist?: boolean;
}

/** A store in a PostgreSQL database, which several servers can share. */
export async function createPostgresBackend(options: PostgresOptions, { log, broken }: BackendDeps): Promise<Backend> {
  const connect = await createConnect(options.url);
  const opening = await connect();
  let first: StoreState;
  try {
    if (options.mustExist) await requireStore(opening);
    await prepareSchema(opening, options.initialRevision);
    first = toState((await opening.rows(`SELECT ${stateColumns} FROM state`))[0]);
  } finally {
    await opening.end();
  }

  // Stops the parts in reverse order, also if a later part fails to start.
  await using started = new AsyncDisposableStack();
  const serverId = randomUUID();
  let readers: Readers;
  let watches: WatchHub;
  const follower = createFollower({
    listener: (opened) => createSession(connect, opened),
    serverId,
    first,
    query: (fetch) => readers.query(fetch),
    publish: (changes) => watches.publish(changes),
    hasWatches: () => watches.size > 0,
    log,
    broken,
  });
  watches = createWatchHub(follower.history);
  readers = createReaders(connect, follower.stateCheck);
  started.defer(readers.close);
  started.defer(follower.stop);
  const writer = createWriter({
    session: createSession(connect, planOnce),
    serverId,
    log,
    stateCheck: follower.stateCheck,
    committed: (before, { revision, compactRevision, changes }) =>
      follower.committed(before, { revision, compactRevision }, changes),
  });
  started.defer(writer.close);
  const leases = createLeases({ writer, readers });
  const quota = await createQuota({ writer, readers });
  started.defer(quota.stop);
  const keeper = createKeeper({ session: createSession(connect), expire: leases.expire, log });
  started.defer(keeper.stop);
  log.info({ revision: first.revision, compactRevision: first.compactRevision }, "Opened datastore in PostgreSQL");

  const owned = started.move();
  return {
    clusterId: first.clusterId,
    memberId: first.memberId,
    revision: follower.newestRevision,
    read: readers.read,
    batch: writer.batch,
    submit: writer.submit,
    watches,
    caughtUp: follower.caughtUp,
    leases,
    async compact(revision, physical) {
      await writer.submit(() => executeCompaction(writer.batch, revision));
      const freed = keeper.freed(revision);
      if (physical) await freed;
      else freed.catch(() => {});
    },
    quota,
    maintenance: createMaintenance(connect, options.dataDir),
    stop: () => owned.disposeAsync(),
  };
}

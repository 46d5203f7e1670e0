import { AppError } from "@k8sd/lib/app-error.ts";
import { lostStore } from "../mvcc/lost-store.ts";
import { newStoreState, type StoreState } from "../mvcc/store-state.ts";
import { type Connection, refusal } from "./connection.ts";

/** Numbered by position, forward only. */
const migrations: readonly string[] = [
  `
  -- One row: the newest state. A writer locks it.
  CREATE TABLE state (
    one boolean PRIMARY KEY DEFAULT true CHECK (one),
    cluster_id bigint NOT NULL,
    member_id bigint NOT NULL,
    revision bigint NOT NULL,
    compact_revision bigint NOT NULL
  ) WITH (fillfactor = 10);

  -- One row: how far old versions were freed, and when leases were last checked. Written by the holder of the keeper's lock.
  CREATE TABLE keeper (
    one boolean PRIMARY KEY DEFAULT true CHECK (one),
    compacted_revision bigint NOT NULL,
    looked_at timestamptz NOT NULL
  ) WITH (fillfactor = 10);

  -- Every change in order; version 0 is a deletion. sub orders changes within one revision.
  CREATE TABLE history (
    revision bigint NOT NULL,
    sub int NOT NULL,
    key bytea NOT NULL,
    create_revision bigint NOT NULL,
    version bigint NOT NULL,
    lease bigint NOT NULL,
    value bytea,
    PRIMARY KEY (revision, sub)
  );
  CREATE INDEX history_by_key ON history (key, revision DESC, sub DESC);

  -- The keys that exist now. Values stay in history alone, so that a put writes its value once.
  CREATE TABLE current (
    key bytea PRIMARY KEY,
    revision bigint NOT NULL,
    sub int NOT NULL,
    create_revision bigint NOT NULL,
    version bigint NOT NULL,
    lease bigint NOT NULL
  );
  CREATE INDEX current_by_lease ON current (lease) WHERE lease <> 0;

  CREATE TABLE lease (id bigint PRIMARY KEY, ttl_s bigint NOT NULL, ends_at timestamptz NOT NULL);
  CREATE INDEX lease_by_end ON lease (ends_at);
  CREATE TABLE alarm (kind int PRIMARY KEY);
  `,
];

/** Prevents two servers from creating the tables at the same time. */
const schemaLock = "SELECT pg_advisory_xact_lock(7205941, 1)";

/** Throws for a database that was dropped and created again, or whose tables were emptied. */
export async function requireStore(connection: Connection): Promise<void> {
  const isTrue = async (query: string): Promise<boolean> => (await connection.rows(query, []))[0]?.[0] === true;
  const hasStore =
    (await isTrue("SELECT to_regclass('k8s_datastore.state') IS NOT NULL AS found")) &&
    (await isTrue("SELECT EXISTS (SELECT FROM k8s_datastore.state) AS found"));
  if (!hasStore) throw lostStore("the schema k8s_datastore of the PostgreSQL database is missing or empty");
}

/** Creates missing tables and runs missing migrations. */
export async function prepareSchema(connection: Connection, initialRevision: number): Promise<void> {
  try {
    await connection.rows(`BEGIN; ${schemaLock}`);
    const [exists] = await connection.rows("SELECT to_regnamespace('k8s_datastore') IS NOT NULL AS found", []);
    if (exists?.[0] !== true) await connection.rows("CREATE SCHEMA k8s_datastore");
    await connection.rows("CREATE TABLE IF NOT EXISTS schema_version (version int NOT NULL)");
    const [row] = await connection.rows("SELECT max(version) FROM schema_version", []);
    const have = (row?.[0] as number | null) ?? 0;
    if (have > migrations.length) throw newerSchema(have);
    for (const [index, sql] of migrations.entries()) {
      if (index < have) continue;
      await connection.rows(`${sql}; INSERT INTO schema_version VALUES (${index + 1})`);
    }
    const { clusterId, memberId, revision, compactRevision } = newStoreState(initialRevision);
    await connection.rows(
      "INSERT INTO state (cluster_id, member_id, revision, compact_revision) VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING",
      [clusterId, memberId, revision, compactRevision],
    );
    await connection.rows(
      "INSERT INTO keeper (compacted_revision, looked_at) VALUES ($1, clock_timestamp()) ON CONFLICT DO NOTHING",
      [compactRevision],
    );
    await connection.rows("COMMIT");
  } catch (error) {
    throw error instanceof AppError ? error : refusal(error);
  }
}

function newerSchema(have: number): AppError {
  return new AppError(
    "conflict",
    `cannot use PostgreSQL: its schema version ${have} is newer than the latest known one, ${migrations.length}`,
    { remedy: "Use the version of k8s-datastore that wrote it, or a newer one." },
  );
}

/**
 * Detects a database that went back to an older state or was replaced, and then stops the server. Call it before reading the
 * state, and its result with the state that was read.
 */
export type StateCheck = () => (state: StoreState) => void;

export const stateColumns = "cluster_id, member_id, revision, compact_revision";

export function toState(row: readonly unknown[] | undefined): StoreState {
  if (!row) throw new Error("table state is empty");
  const [clusterId, memberId, revision, compactRevision] = row.slice(0, 4) as [bigint, bigint, number, number];
  return { clusterId: BigInt(clusterId), memberId: BigInt(memberId), revision, compactRevision };
}

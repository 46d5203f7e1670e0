import { type Connection, createConnect } from "@k8sd/datastore/postgres/connection.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { withoutPassword } from "./postgres-url.ts";

/** Why a database cannot hold the cluster. */
export interface DatabaseProblem {
  readonly message: string;
  readonly remedy: string;
}

const rights = `
  SELECT has_database_privilege(current_database(), 'CREATE'), current_user, current_database(),
    to_regclass('k8s_datastore.current') IS NOT NULL`;
const ours = `
  SELECT count(*) FROM k8s_datastore.current
  WHERE substring(key FROM 1 FOR 5) = 'k8sd/' OR substring(key FROM 1 FOR 10) = '/registry/'`;

/** Finds everything that prevents a new cluster in this database, without writing to it. */
export async function databaseProblems(url: string, signal: AbortSignal): Promise<readonly DatabaseProblem[]> {
  const name = withoutPassword(url);
  try {
    return await withConnection(url, signal, (connection) => look(name, connection));
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof AppError)) throw error;
    return [{ message: `the database ${name} cannot be used: ${error.message}`, remedy: error.remedy ?? "" }];
  }
}

/** The same before a migration, which brings its own revisions and therefore needs a new schema. */
export async function newDatabaseProblems(url: string, signal: AbortSignal): Promise<readonly DatabaseProblem[]> {
  const problems = await databaseProblems(url, signal);
  if (problems.length > 0 || !(await withConnection(url, signal, exists))) return problems;
  const message = `the database ${withoutPassword(url)} already has a schema k8s_datastore, without keys of a cluster`;
  return [{ message, remedy: "If nothing needs it: DROP SCHEMA k8s_datastore CASCADE;" }];
}

/** Deletes the schema that k8s-datastore created. */
export async function dropDatabase(url: string, signal: AbortSignal): Promise<void> {
  await withConnection(url, signal, (connection) => connection.rows("DROP SCHEMA IF EXISTS k8s_datastore CASCADE"));
}

async function exists(connection: Connection): Promise<boolean> {
  return (await connection.rows("SELECT to_regnamespace('k8s_datastore') IS NOT NULL"))[0]?.[0] === true;
}

async function withConnection<T>(
  url: string,
  signal: AbortSignal,
  use: (connection: Connection) => Promise<T>,
): Promise<T> {
  const connect = await createConnect(url);
  signal.throwIfAborted();
  const connection = await connect();
  try {
    return await use(connection);
  } finally {
    await connection.end();
  }
}

async function look(name: string, connection: Connection): Promise<readonly DatabaseProblem[]> {
  const [row] = await connection.rows(rights);
  const [mayCreate, user, database, exists] = row as [boolean, string, string, boolean];
  if (!exists) {
    if (mayCreate) return [];
    const message = `the database ${name} cannot be used: ${user} may not create a schema there`;
    return [{ message, remedy: `As the database's owner: GRANT CREATE ON DATABASE ${database} TO ${user};` }];
  }
  const keys = (await connection.rows(ours))[0]?.[0] as number;
  if (keys === 0) return [];
  return [
    {
      message: `the database ${name} is not empty: its schema k8s_datastore contains ${keys} keys of a cluster`,
      remedy: "Give an empty database; k8s never deletes data that it did not write.",
    },
  ];
}

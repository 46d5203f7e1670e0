import { DatabaseSync } from "node:sqlite";

/** A row with parsed JSON columns, to make the files readable. */
export type Row = Readonly<Record<string, unknown>>;

const parsed = (row: Row, ...columns: readonly string[]): Row => ({
  ...row,
  ...Object.fromEntries(
    columns
      .filter((column) => typeof row[column] === "string")
      .map((column) => [column, JSON.parse(String(row[column]))]),
  ),
});

/** @param file node.db of a node that is a member */
export function identityOf(file: string): Row {
  using db = new DatabaseSync(file);
  const row = db.prepare("SELECT id, cluster_id, view, committed_at FROM node").get();
  if (row === undefined) throw new Error(`${file} has no member`);
  return parsed(row, "view");
}

/** Operations from old to new, with their steps and the secrets of unfinished operations. */
export function operationsOf(file: string): readonly Row[] {
  using db = new DatabaseSync(file);
  const all = (sql: string, ...values: readonly string[]): readonly Row[] => db.prepare(sql).all(...values);
  return all("SELECT * FROM operation ORDER BY created_at, id").map((operation) => {
    const id = String(operation.id);
    const steps =
      "SELECT step, state, note, began_at, changed_at FROM operation_step WHERE operation_id = ? ORDER BY step";
    const [secret] = all("SELECT value FROM operation_secret WHERE operation_id = ?", id);
    return {
      ...parsed(operation, "plan", "result"),
      steps: all(steps, id),
      ...(secret === undefined ? {} : { secret: parsed(secret, "value").value }),
    };
  });
}

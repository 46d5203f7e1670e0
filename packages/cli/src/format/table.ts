import { oneLine } from "./terminal-text.ts";

/** Formats rows as aligned columns; the first row is the head. The last cell of a shorter row may exceed its column. */
export function table(given: readonly (readonly string[])[]): string {
  const rows = given.map((cells) => cells.map(oneLine));
  const [head = []] = rows;
  const counts = (cells: readonly string[], column: number) =>
    cells.length === head.length || column < cells.length - 1;
  const widths = head.map((_, column) =>
    Math.max(...rows.map((cells) => (counts(cells, column) ? (cells[column]?.length ?? 0) : 0))),
  );
  return rows
    .map((cells) =>
      cells
        .map((cell, column) => cell.padEnd(widths[column] ?? 0))
        .join("   ")
        .trimEnd(),
    )
    .join("\n");
}

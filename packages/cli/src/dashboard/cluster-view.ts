import { fitted, padded, printable, widthOf, wrapped } from "../format/terminal-text.ts";
import { wholeSeconds } from "../format/time.ts";
import type { Cell, ClusterView, Plot, Problem, Section, State } from "./view.ts";

export interface Screen {
  readonly columns: number;
  readonly rows: number;
  readonly hasColors: boolean;
}

const gap = "  ";
const labelColumns = "warning".length;
const colors: Readonly<Record<State, number>> = { ok: 32, warning: 33, failed: 31, unknown: 35 };
const reset = "\u001b[0m";

const textOf = (cell: Cell): string => printable(typeof cell === "string" ? cell : cell.text);

/** The view in the lines of a terminal: problems first, then as much as fits. */
export function screenLines(view: ClusterView, screen: Screen): readonly string[] {
  const columns = Math.max(20, screen.columns - 1);
  const paint = (text: string, state: State | undefined): string =>
    screen.hasColors && state !== undefined ? `\u001b[${colors[state]}m${text}${reset}` : text;
  const title = fitted(printable(`${view.node}: ${view.summary}`), columns);
  const lines = [
    paint(title, view.state),
    fitted(wholeSeconds(view.at), columns),
    ...view.problems.flatMap((problem) => ["", ...problemLines(problem, columns, paint)]),
    ...view.sections.flatMap((section) => ["", ...sectionLines(section, columns, paint)]),
    ...(view.plots.length === 0 ? [] : ["", "The last day", ...plotLines(view.plots, columns)]),
  ];
  const room = Math.max(3, screen.rows - 1);
  if (lines.length <= room) return lines;
  const hidden = lines.length - room + 1;
  return [
    ...lines.slice(0, room - 1),
    fitted(`… ${hidden} more lines in a higher terminal, or 'k8s dashboard'`, columns),
  ];
}

type Paint = (text: string, state: State | undefined) => string;

function problemLines({ state, subject, message, command }: Problem, columns: number, paint: Paint): readonly string[] {
  const indent = " ".repeat(labelColumns + gap.length);
  const lines = wrapped(printable(`${subject}: ${message}`), columns - indent.length);
  return [
    ...lines.map((line, index) => `${index === 0 ? paint(state.padEnd(labelColumns), state) + gap : indent}${line}`),
    // Not shortened, because it is copied.
    ...(command === undefined ? [] : wrapped(printable(command), columns - indent.length).map((line) => indent + line)),
  ];
}

function sectionLines(
  { title, note, observedAt, columns: names, rows, empty }: Section,
  columns: number,
  paint: Paint,
) {
  const age = observedAt === undefined ? "" : ` as of ${wholeSeconds(observedAt)}`;
  const head = fitted(`${title}${age}${note === undefined ? "" : ` (${printable(note)})`}`, columns);
  if (rows.length === 0) return [head, fitted(`${gap}${printable(empty)}`, columns)];
  const cells = [names.map((name) => name.toUpperCase()), ...rows.map((row) => row.cells.map(textOf))];
  const widths = names.map((_, column) => Math.max(...cells.map((line) => widthOf(line[column] ?? ""))));
  const lines = cells.map((line) => {
    const text = line.map((cell, column) => padded(cell, widths[column] ?? 0)).join(gap);
    return fitted(`${gap}${text}`.trimEnd(), columns);
  });
  return [head, ...lines.map((line, index) => paint(line, troubled(rows[index - 1]?.state)))];
}

const troubled = (state: State | undefined): State | undefined => (state === "ok" ? undefined : state);

const bars = "▁▂▃▄▅▆▇█";

function plotLines(plots: readonly Plot[], columns: number): readonly string[] {
  const width = Math.max(...plots.map(({ title }) => title.length));
  return plots.map(({ title, unit, values }) => {
    const last = values.findLast((value) => value !== null);
    const text = last === undefined ? "" : `${last}${unit === "" ? "" : ` ${unit}`}`;
    const start = `${gap}${title.padEnd(width)}${gap}${text.padStart(9)}${gap}`;
    const line = sparkline(values, columns - start.length);
    return fitted(`${start}${line}`, columns);
  });
}

/** The height is that of the highest value. */
function sparkline(values: readonly (number | null)[], columns: number): string {
  if (columns < 8) return "";
  const size = Math.ceil(values.length / columns);
  const highest = Math.max(...values.map((value) => value ?? 0));
  let line = "";
  for (let start = 0; start < values.length; start += size) {
    const known = values.slice(start, start + size).filter((value) => value !== null);
    const height = highest === 0 ? 0 : Math.max(0, ...known) / highest;
    line += known.length === 0 ? " " : (bars[Math.round(height * (bars.length - 1))] ?? "");
  }
  return line;
}

/** Lines for a log: what is new, worse, better or gone since the view before. */
export function changeLines(before: ClusterView | undefined, now: ClusterView): readonly string[] {
  const at = wholeSeconds(now.at);
  const earlier = new Map(before?.problems.map((problem) => [problem.subject, problem]));
  const subjects = new Set(now.problems.map(({ subject }) => subject));
  const gone = [...earlier.keys()].filter((subject) => !subjects.has(subject));
  const changed = now.problems.filter(({ subject, state }) => earlier.get(subject)?.state !== state);
  return [
    ...(before?.summary === now.summary ? [] : [`${at} ${printable(now.node)}: ${now.summary}`]),
    ...changed.map(({ state, subject, message }) => `${at} ${state} ${printable(`${subject}: ${message}`)}`),
    ...gone.map((subject) => `${at} solved ${printable(subject)}`),
  ];
}

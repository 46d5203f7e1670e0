import type { CliDeps } from "../terminal/deps.ts";
import { changeLines, screenLines } from "./cluster-view.ts";
import type { Feed } from "./feed.ts";
import type { ClusterView } from "./view.ts";

const clearLine = "\u001b[K";
const clearBelow = "\u001b[J";
const clearScreen = "\u001b[H\u001b[2J";

/**
 * Shows the views until the signal. It rewrites its own lines and sets no mode of the terminal, so that the terminal is usable
 * however the program ends.
 */
export async function watchCluster(
  feed: Feed,
  deps: Pick<CliDeps, "print" | "terminal" | "env">,
  signal: AbortSignal,
): Promise<void> {
  let before: ClusterView | undefined;
  let drawn = { lines: 0, columns: 0, rows: 0 };
  const show = (text: string): void => {
    const view: ClusterView = JSON.parse(text);
    const terminal = deps.env.TERM === "dumb" ? undefined : deps.terminal();
    if (terminal === undefined) {
      const lines = changeLines(before, view);
      before = view;
      if (lines.length > 0) deps.print(`${lines.join("\n")}\n`);
      return;
    }
    const lines = screenLines(view, { ...terminal, hasColors: !deps.env.NO_COLOR });
    // The terminal has wrapped or moved the lines, so their place is not known.
    const isResized = drawn.lines > 0 && (drawn.columns !== terminal.columns || drawn.rows !== terminal.rows);
    const start = isResized ? clearScreen : drawn.lines > 0 ? `\u001b[${drawn.lines}A\r` : "";
    // `screenLines` has escaped the texts of the view.
    terminal.control(`${start}${lines.map((line) => `${line}${clearLine}\n`).join("")}${clearBelow}`);
    drawn = { lines: lines.length, ...terminal };
  };
  const stop = feed.watch(show);
  await new Promise<void>((resolve) => {
    if (signal.aborted) resolve();
    // An interval, because nothing else may keep the program running.
    const timer = setInterval(() => {}, 60_000);
    signal.addEventListener("abort", () => {
      clearInterval(timer);
      resolve();
    });
  });
  stop();
}

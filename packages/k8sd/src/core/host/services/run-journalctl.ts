import type { HostLog } from "../log.ts";
import type { Run } from "../run.ts";

const queryMs = 15_000;

interface JournalQuery {
  readonly service: string;
  /** Arguments of journalctl that select the service's lines. */
  readonly match: readonly string[];
  readonly lines: number;
}

/** The last lines of a service. Logs only explain other errors, so an unreadable journal is logged and not thrown. */
export async function readJournal(
  { run, log }: { readonly run: Run; readonly log: HostLog },
  { service, match, lines }: JournalQuery,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const argv = ["journalctl", ...match, "-n", String(lines), "-o", "cat", "--no-pager", "--quiet"];
  try {
    const { stdout } = await run(argv, { signal, timeoutMs: queryMs });
    return stdout === "" ? [] : stdout.split("\n");
  } catch (error) {
    signal.throwIfAborted();
    log.warn({ service, error }, "Cannot read the journal");
    return [];
  }
}

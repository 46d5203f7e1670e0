import { createReadStream } from "node:fs";
import { open, rm, stat } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import { CliError, failed } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";

/** A file or directory that the daemon can read. */
export interface ArchiveSource extends AsyncDisposable {
  readonly path: string;
  /** Only for the copy of a pipe. */
  readonly name?: string;
}

/** Copies stdin or another pipe to a file, because the daemon reads an archive twice. */
export async function openArchiveSource(file: string, deps: Pick<CliDeps, "env" | "stdin">): Promise<ArchiveSource> {
  const path = resolve(file);
  const isStdin = file === "-" || path === "/dev/stdin";
  // The daemon explains why it cannot read a file.
  const isPipe = isStdin || path.startsWith("/dev/fd/") || (await stat(path).catch(() => undefined))?.isFIFO();
  if (!isPipe) return { path, [Symbol.asyncDispose]: async () => {} };
  const input = isStdin ? deps.stdin() : createReadStream(path);
  if ("isTTY" in input && input.isTTY) {
    throw new CliError("Error: stdin is a terminal. Pipe an archive into it: docker save NAME | k8s images import -\n");
  }
  const name = isStdin ? "stdin" : basename(path);
  // /tmp is often in memory.
  const directory = deps.env.TMPDIR || "/var/tmp";
  const temporary = join(directory, `k8s-images-${crypto.randomUUID()}`);
  await using stack = new AsyncDisposableStack();
  try {
    const copy = stack.use(await open(temporary, "wx", 0o600));
    // Without a name, the copy goes with this process, however it ends.
    await rm(temporary);
    await copy.writeFile(input);
    const owned = stack.move();
    return { path: `/proc/${process.pid}/fd/${copy.fd}`, name, [Symbol.asyncDispose]: () => owned.disposeAsync() };
  } catch (error) {
    throw failed(`Could not copy ${name} to ${directory}. TMPDIR selects another directory.`, error);
  }
}

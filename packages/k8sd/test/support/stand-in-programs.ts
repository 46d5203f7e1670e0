import { mkdtempDisposable, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRun, type Run } from "../../src/core/host/run.ts";

/** A stand-in for nftables 1.0.9 of Ubuntu 24.04, which reads only files, pipes and character devices. */
export const nftOfUbuntu = `[ "$*" = "-f -" ] || exit 0
[ ! -S /dev/stdin ] || { echo 'internal:0:0-0: Error: Not a regular file: "/dev/stdin"' >&2; exit 1; }
cat >>"\${0%/*}/rules"`;

/** Runs real processes on a machine that has only these shell scripts, a shell, `cat` and `true`. */
export async function standInPrograms(
  stack: AsyncDisposableStack,
  scripts: Readonly<Record<string, string>>,
): Promise<{ readonly run: Run; readonly directory: string }> {
  const directory = stack.use(await mkdtempDisposable(join(tmpdir(), "k8sd-programs-"))).path;
  for (const name of ["sh", "cat", "true"]) await symlink(`/bin/${name}`, join(directory, name));
  for (const [name, script] of Object.entries(scripts)) {
    await writeFile(join(directory, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  return { run: createRun({ PATH: directory }), directory };
}

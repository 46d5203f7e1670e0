import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect } from "vitest";
import { createHost } from "../../hosts/host.ts";
import type { Host, HostOptions } from "../../hosts/types.ts";

const repository = resolve(import.meta.dirname, "../../..");

/** Like the real one, it keeps no variables and searches only its own directories. */
const sudo = `#!/bin/sh
path=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
exec env -i HOME=/root TERM="$TERM" PATH=$path "$@"
`;

/** Creates an empty machine with `sudo`, and with a /usr/local of its own. */
export async function createServer(options: HostOptions): Promise<Host> {
  const local = await mkdtemp(join(tmpdir(), "k8sd-local-"));
  await mkdir(join(local, "bin"));
  await writeFile(join(local, "bin/sudo"), sudo, { mode: 0o755 });
  const host = await createHost({ ...options, binds: [{ from: local, to: "/usr/local" }, ...(options.binds ?? [])] });
  await host.run("systemctl", "start", "network-online.target");
  return Object.assign(host, {
    [Symbol.asyncDispose]: async () => {
      await host.destroy();
      await rm(local, { recursive: true, force: true });
    },
  });
}

/**
 * Types a command into a terminal as a page prints it, with values for the words that a reader replaces, and answers its questions
 * with yes. Fails when the page does not have the command any more.
 * @returns what the terminal shows
 */
export async function type(
  host: Host,
  page: string,
  printed: string,
  values: Readonly<Record<string, string>> = {},
  option = "",
): Promise<string> {
  const text = await readFile(join(repository, page), "utf8");
  expect(text.includes(printed), `${page} has '${printed}'`).toBe(true);
  const typed = Object.entries(values).reduce(
    (command, [word, value]) => command.replaceAll(word, value),
    `${printed} ${option}`,
  );
  const { exitCode, stdout } = await host.tryRun(["script", "-qec", `cd /root; ${typed.trim()}`, "/dev/null"], {
    stdin: "y\ny\n",
    timeoutMs: 500_000,
    env: { TERM: "xterm" },
  });
  if (process.env.K8SD_TRANSCRIPT) console.log(`\n${host.name}# ${typed}\n${stdout}(${exitCode})`);
  expect(exitCode, `${typed}\n${stdout}`).toBe(0);
  return stdout;
}

import { join } from "node:path";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import type { Host } from "../../core/host/host.ts";
import { searchPath } from "../../core/host/search-path.ts";
import type { Ceph } from "./objects.ts";

/** Runs the `ceph` command and returns the JSON that it prints. */
export type CephCommand = (...argv: readonly string[]) => Promise<unknown>;

/** Longer than `--connect-timeout`, so that Ceph reports why it cannot connect. */
const commandTimeoutMs = 120_000;
/** The error of `run` would quote a cut of the output, in which a part of the key could escape the redaction. */
const allExitCodes = Array.from({ length: 256 }, (_unused, code) => code);

/** Returns the path of Ceph's or MicroCeph's command; undefined on a machine that has neither. */
export async function findCephBinary(snap: string): Promise<string | undefined> {
  const directories = [...searchPath(snap, process.env.PATH).split(":"), "/usr/local/bin", "/snap/bin"];
  for (const name of ["ceph", "microceph.ceph"]) {
    for (const directory of directories.filter((each) => each.startsWith("/"))) {
      if (await exists(join(directory, name))) return join(directory, name);
    }
  }
  return undefined;
}

/** Connects as the drivers do, which know only the monitors, the user and the key. */
export function createCephCommand(
  host: Pick<Host, "run">,
  binary: string,
  { monitors, user, key }: Ceph,
  signal: AbortSignal,
): CephCommand {
  // Every user of the machine can read the arguments of a process, but not its environment.
  const env = { CEPH_ARGS: `--conf=/dev/null --mon-host=${monitors.join(",")} --name=client.${user} --key=${key}` };
  // Ceph quotes a key that it cannot decode, and errors go to the journal and the audit log.
  const redact = (text: string): string => text.replaceAll(key, "(key)");
  return async (...argv) => {
    const command = [binary, "--connect-timeout=30", ...argv, "--format=json"];
    const options = { env, signal, timeoutMs: commandTimeoutMs, okExitCodes: allExitCodes };
    const { exitCode, stdout, stderr } = await host.run(command, options).catch((error: unknown) => {
      signal.throwIfAborted();
      throw new AppError("unavailable", redact(errorText(error)));
    });
    if (exitCode === 0) return stdout.trim() === "" ? undefined : JSON.parse(stdout);
    const reason = redact(stderr).trim().split("\n").at(-1) || `${binary} ended with exit code ${exitCode}`;
    if (/errno (1|13)\]/.test(reason)) throw new AppError("invalid", `the monitors refuse the key of client.${user}`);
    throw new AppError("unavailable", reason);
  };
}

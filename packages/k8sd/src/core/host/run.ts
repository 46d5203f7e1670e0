import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { type FileHandle, open, unlink } from "node:fs/promises";
import { join } from "node:path";
import { AppError, errorCode } from "@k8sd/lib/app-error.ts";
import { isTimeout } from "@k8sd/lib/wait.ts";
import { execa } from "execa";
import type { RunOptions, RunResult } from "./host.ts";
import { dropOomProtection } from "./oom-score.ts";

/** A command that prints more is stopped before it fills the memory. */
const maxOutputCharacters = 8 * 1024 * 1024;
/** How much of the output an error message quotes. */
const tailLines = 5;
const tailCharacters = 600;

export type Run = (argv: readonly string[], options: RunOptions) => Promise<RunResult>;

/** @param baseEnv added to the daemon's own environment for every command */
export function createRun(baseEnv: Readonly<Record<string, string>>): Run {
  return async function run(argv, options) {
    const [program, ...args] = argv;
    if (program === undefined) throw new Error("run needs a program");
    options.signal.throwIfAborted();
    const env = { ...baseEnv, ...options.env };
    // A failed start would copy the process for nothing.
    if (isMissing(program, env.PATH)) throw failure("not-found", argv, "the program is missing", "");
    // Computed deadlines have fractions, which `execa` refuses.
    const timeoutMs = Math.ceil(options.timeoutMs ?? 30_000);
    await using input =
      options.input === undefined ? undefined : await unnamedFile(options.input).catch(refuseInput(argv));
    const child = execa(program, args, {
      env,
      timeout: timeoutMs,
      cancelSignal: options.signal,
      maxBuffer: maxOutputCharacters,
      // SIGKILL after SIGTERM: no program may hold up the daemon.
      forceKillAfterDelay: 1_000,
      reject: false,
      // The types of `execa` lack the file descriptors above 9.
      stdin: input === undefined ? "ignore" : (input.fd as 0),
    });
    dropOomProtection(child.pid);
    const result = await child;
    const { stdout, stderr, exitCode } = result;
    if (isTimeout(options.signal)) throw failure("timeout", argv, "it did not end in time", stderr || stdout);
    options.signal.throwIfAborted();
    if (result.timedOut) {
      throw failure("timeout", argv, `it did not end within ${timeoutMs / 1000} s`, stderr || stdout);
    }
    if (result.isMaxBuffer) {
      throw failure("internal", argv, `it printed more than ${maxOutputCharacters} characters`, "");
    }
    if (exitCode === undefined) {
      const missing = result.code === "ENOENT";
      const reason = missing
        ? "the program is missing"
        : result.signal === undefined
          ? (result.code ?? "it could not be started")
          : `it was ended by ${result.signal}`;
      throw failure(missing ? "not-found" : "internal", argv, reason, stderr || stdout);
    }
    if (exitCode !== 0 && !(options.okExitCodes ?? []).includes(exitCode)) {
      throw failure("internal", argv, `exit code ${exitCode}`, stderr || stdout);
    }
    return { exitCode, stdout, stderr };
  };
}

function isMissing(program: string, path: string | undefined): boolean {
  return (
    !program.includes("/") && path?.split(":").every((directory) => !existsSync(join(directory, program))) === true
  );
}

/** Node.js gives children a socket instead of a pipe, which nftables 1.0.9 refuses to read. This file is in memory, so a full disk does not matter. */
async function unnamedFile(content: string): Promise<FileHandle> {
  const path = `/dev/shm/k8sd-${randomUUID()}`;
  const file = await open(path, "wx", 0o600);
  try {
    await file.writeFile(content);
    return await open(path, "r");
  } finally {
    await file.close();
    await unlink(path);
  }
}

function refuseInput(argv: readonly string[]): (cause: unknown) => never {
  return (cause) => {
    const remedy =
      errorCode(cause) === "ENOSPC"
        ? "Delete files in /dev/shm, or enlarge it."
        : "Mount it with 'mkdir -p /dev/shm && mount -t tmpfs -o mode=1777 tmpfs /dev/shm'.";
    const message = `cannot run ${commandName(argv)}: its input cannot be written to /dev/shm`;
    throw new AppError("internal", message, { cause, remedy });
  };
}

function failure(
  kind: "timeout" | "internal" | "not-found",
  argv: readonly string[],
  reason: string,
  output: string,
): AppError {
  const tail = endOf(output);
  return new AppError(kind, `cannot run ${commandName(argv)}: ${reason}${tail === "" ? "" : `: ${tail}`}`, {
    details: { argv },
  });
}

/** The program and its first arguments without options: "systemctl start k8s-kubelet.service". */
function commandName([program, ...args]: readonly string[]): string {
  return [program, ...args.filter((arg) => !arg.startsWith("-")).slice(0, 2)].join(" ");
}

/** The last lines, which usually contain the reason. */
function endOf(output: string): string {
  return output.trim().split("\n").slice(-tailLines).join("\n").slice(-tailCharacters);
}

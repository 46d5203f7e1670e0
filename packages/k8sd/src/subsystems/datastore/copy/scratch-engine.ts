import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { poll } from "@k8sd/lib/wait.ts";
import { dropOomProtection } from "../../../core/host/oom-score.ts";
import { openStore, type StoreAccess } from "./store-access.ts";

export interface ScratchEngineOptions {
  /** k8s-datastore and its leading arguments. */
  readonly argv: readonly string[];
  /** Created empty, and deleted at the end. */
  readonly directory: string;
  readonly signal: AbortSignal;
}

const startMs = 30_000;
const stopMs = 10_000;
/** Characters of its output that an error quotes. */
const keptOutput = 2_000;

/** Runs `use` with an empty, temporary datastore that only this process can reach. */
export async function withScratchEngine<T>(
  { argv, directory, signal }: ScratchEngineOptions,
  use: (store: StoreAccess) => Promise<T>,
): Promise<T> {
  await rm(directory, { recursive: true, force: true });
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const url = `unix://${join(directory, "socket")}`;
  const [program = "", ...before] = argv;
  const flags = ["--data-dir", join(directory, "data"), "--listen-client-urls", url, "--log-level", "error"];
  // When this process is killed, the engine's standard input ends and the engine exits.
  const child = spawn(program, [...before, ...flags, "--until-stdin-ends"], { stdio: ["pipe", "pipe", "pipe"] });
  dropOomProtection(child.pid);
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (chunk: Buffer) => {
      output = (output + chunk.toString()).slice(-keptOutput);
    });
  }
  // The exit event explains more than a broken pipe.
  child.stdin.on("error", () => {});
  const ended = new AbortController();
  const failed = (cause?: unknown): void =>
    ended.abort(
      new AppError(
        "internal",
        `cannot use a scratch datastore: its program exited: ${output.trim() || String(cause)}`,
        {
          cause,
        },
      ),
    );
  child.once("error", failed);
  child.once("exit", () => failed());
  const exited = child.pid === undefined ? Promise.resolve() : once(child, "exit");
  const either = AbortSignal.any([signal, ended.signal]);
  try {
    await using store = openStore({ endpoints: [url] });
    await poll(() => store.data.status({ signal: either, timeoutMs: 1_000 }), {
      what: "use a scratch datastore",
      deadlineMs: startMs,
      intervalMs: 50,
      signal: either,
    });
    return await use(store);
  } catch (error) {
    signal.throwIfAborted();
    throw ended.signal.aborted ? ended.signal.reason : error;
  } finally {
    child.kill("SIGTERM");
    const late = setTimeout(() => child.kill("SIGKILL"), stopMs);
    await exited;
    clearTimeout(late);
    await rm(directory, { recursive: true, force: true });
  }
}

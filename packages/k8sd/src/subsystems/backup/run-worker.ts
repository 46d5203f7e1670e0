import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import type { EtcdClientOptions } from "@k8sd/datastore/client/channel.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { dropOomProtection } from "../../core/host/oom-score.ts";
import { errorFromJson } from "../../core/operations/errors.ts";
import type { SnapshotHeader } from "./format/header.ts";
import type { FileKeys } from "./format/key.ts";

/** Connection to a datastore, as JSON. */
export interface PlainConnection {
  readonly endpoints: readonly string[];
  readonly tls: Readonly<Record<string, string>>;
}

/** Base64. */
export type PlainKeys = Readonly<Record<keyof FileKeys, string>>;

export interface WriteWork {
  readonly kind: "write";
  readonly datastore: PlainConnection;
  /** Path of the file. An existing file is replaced. */
  readonly path: string;
  /** The header without the facts read from the datastore. */
  readonly header: Omit<SnapshotHeader, "key" | "revision" | "keys">;
  /** Absent when the whole datastore belongs to the cluster. */
  readonly prefixes?: readonly string[];
  readonly lock: string;
  /** JSON. */
  readonly secrets: string;
}

export interface TryWork {
  readonly kind: "try";
  readonly path: string;
  readonly keys: PlainKeys;
  /** Command of k8s-datastore. */
  readonly argv: readonly string[];
  readonly directory: string;
}

export interface WorkResults {
  readonly write: { readonly keys: PlainKeys; readonly revision: number; readonly count: number };
  readonly try: { readonly keys: number; readonly count: number; readonly hash: string };
}

export interface WorkProgress {
  readonly done: number;
  readonly of: number;
  readonly note: string;
}

/** A line of the process's output. */
export type WorkLine =
  | { readonly progress: WorkProgress }
  | { readonly result: WorkResults[keyof WorkResults] }
  /** In the journal's form. */
  | { readonly error: string };

export interface WorkOptions {
  /** Command of the process: k8sd with another argument. */
  readonly argv: readonly string[];
  readonly signal: AbortSignal;
  readonly progress: (progress: WorkProgress) => void;
}

/** Time to close the file and stop the datastore before the process is killed. */
const stopMs = 15_000;
/** Enough for an error message. */
const keptOutput = 2_000;

export function plainConnection({ endpoints, tls = {} }: EtcdClientOptions): PlainConnection {
  return { endpoints, tls: Object.fromEntries(Object.entries(tls).map(([name, text]) => [name, String(text)])) };
}

/**
 * Runs the work in a process of its own, because reading and comparing a whole datastore takes memory that the
 * long-running daemon would not return. The work is sent over standard input, and its end tells the process that the
 * daemon is gone.
 */
export async function runWork<W extends WriteWork | TryWork>(
  work: W,
  { argv, signal, progress }: WorkOptions,
): Promise<WorkResults[W["kind"]]> {
  signal.throwIfAborted();
  const [program = "", ...args] = argv;
  const child = spawn(program, args, { stdio: ["pipe", "pipe", "pipe"] });
  dropOomProtection(child.pid);
  let output = "";
  child.stderr.on("data", (chunk: Buffer) => {
    output = (output + chunk.toString()).slice(-keptOutput);
  });
  // The process's exit explains more than a broken pipe.
  child.stdin.on("error", () => {});
  child.stdin.write(`${JSON.stringify(work)}\n`);
  const ended: { result?: WorkResults[W["kind"]]; error?: AppError } = {};
  const lines = createInterface({ input: child.stdout });
  lines.on("line", (line) => {
    const message = JSON.parse(line) as WorkLine;
    if ("progress" in message) progress(message.progress);
    else if ("error" in message) ended.error = errorFromJson(message.error);
    else ended.result = message.result as WorkResults[W["kind"]];
  });
  let late: NodeJS.Timeout | undefined;
  const stop = (): void => {
    child.kill("SIGTERM");
    late ??= setTimeout(() => child.kill("SIGKILL"), stopMs);
  };
  signal.addEventListener("abort", stop, { once: true });
  try {
    // "close" comes after all output is read.
    const [code, by] = (await once(child, "close")) as [number | null, NodeJS.Signals | null];
    signal.throwIfAborted();
    if (ended.error !== undefined) throw ended.error;
    if (ended.result !== undefined && code === 0) return ended.result;
    throw crashed(by ?? `exit code ${code}`, output);
  } catch (error) {
    signal.throwIfAborted();
    throw error instanceof AppError ? error : crashed("it cannot start", output, error);
  } finally {
    signal.removeEventListener("abort", stop);
    clearTimeout(late);
    lines.close();
  }
}

function crashed(how: string, output: string, cause?: unknown): AppError {
  const details = output.trim().split("\n").slice(-3).join(" ");
  const text = `cannot save a snapshot: its process ended (${how})${details === "" ? "" : `: ${details}`}`;
  const remedy =
    how === "SIGKILL"
      ? "Check the kernel's log for a lack of memory, and try again."
      : "Try again, and see the log of k8sd.";
  return new AppError("unavailable", text, { cause, remedy });
}

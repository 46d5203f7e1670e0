import { writeSync } from "node:fs";
import { hostname } from "node:os";
import { env } from "node:process";
import type { CliDeps, Terminal } from "./deps.ts";

const print = writer(1, () => process.stdout);
const printError = writer(2, () => process.stderr);

/** The real process and machine. */
export const hostDeps: CliDeps = {
  env,
  root: "/",
  uid: () => process.geteuid?.() ?? 0,
  hostname,
  stdin: () => process.stdin,
  print,
  printError,
  errorTerminal: () => terminalOf(process.stderr, printError),
  terminal: () => terminalOf(process.stdout, print),
  onInterrupt: (listener) => {
    process.on("SIGINT", listener);
    return () => process.off("SIGINT", listener);
  },
  exit: (code) => process.exit(code),
  exec: (file, argv, env) => process.execve?.(file, argv, definedOnly(env)),
};

function terminalOf({ isTTY, columns, rows }: NodeJS.WriteStream, control: Terminal["control"]): Terminal | undefined {
  return isTTY ? { columns: columns || 80, rows: rows || 24, control } : undefined;
}

/**
 * Writes to the file descriptor directly, because loading the streams of Node.js takes a tenth of a command's time. When a
 * non-blocking pipe is full, a stream writes all further output in order.
 */
function writer(file: 1 | 2, openStream: () => NodeJS.WriteStream): (text: string) => void {
  let stream: NodeJS.WriteStream | undefined;
  return (text) => {
    let rest = Buffer.from(text);
    while (stream === undefined && rest.length > 0) {
      try {
        rest = rest.subarray(writeSync(file, rest));
      } catch (error) {
        if (!isFull(error)) exitSilently();
        stream = openStream().on("error", exitSilently);
      }
    }
    stream?.write(rest);
  };
}

function isFull(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === "EAGAIN";
}

/** The reader has closed the pipe, as in `k8s status | head -1`, so no message is needed. */
function exitSilently(): never {
  process.exit(1);
}

function definedOnly(env: Readonly<Record<string, string | undefined>>): Record<string, string> {
  return Object.fromEntries(Object.entries(env).flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])));
}

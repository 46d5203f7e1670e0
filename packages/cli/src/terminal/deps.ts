import type { Readable } from "node:stream";

export interface Terminal {
  readonly columns: number;
  readonly rows: number;
  /** Writes control sequences, which `print` and `printError` show as text. */
  control(text: string): void;
}

/** The process and the machine on which a command runs. */
export interface CliDeps {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Root directory of the host's files: /proc, /etc/kubernetes, /run/snapd.socket. */
  readonly root: string;
  uid(): number;
  hostname(): string;
  stdin(): Readable;
  print(text: string): void;
  printError(text: string): void;
  /** The terminal that shows progress; undefined when stderr is redirected. */
  errorTerminal(): Terminal | undefined;
  /** The terminal that shows the output; undefined when stdout is redirected. */
  terminal(): Terminal | undefined;
  /** Calls `listener` on Ctrl-C instead of ending the process, until the returned function is called. */
  onInterrupt(listener: () => void): () => void;
  exit(code: number): never;
  /** Replaces the process with another program. Returns only in tests. */
  exec(file: string, argv: readonly string[], env: Readonly<Record<string, string | undefined>>): void;
}

/** Ends the command; `text` is printed to stderr unchanged. */
export class CliError extends Error {
  readonly text: string;
  readonly exitCode: number;

  constructor(
    text: string,
    { exitCode = 1, ...options }: { readonly cause?: unknown; readonly exitCode?: number } = {},
  ) {
    super(text, options);
    this.text = text;
    this.exitCode = exitCode;
  }
}

/** Formats `what` and its cause. */
export function failed(what: string, cause: unknown): CliError {
  const message = messageOf(cause);
  const remedy = message.endsWith(": this action is restricted on workers") ? ". Run it on a control plane." : "";
  return new CliError(`Error: ${what}\n\nThe error was: ${message}${remedy}\n`, { cause });
}

/** Returns a handler that reports an error as the cause of `what`, unless it has its final text already. */
export function failing(what: string): (cause: unknown) => never {
  return (cause) => {
    if (cause instanceof CliError) throw cause;
    throw failed(what, cause);
  };
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

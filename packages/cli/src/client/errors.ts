/** An error that the daemon returned. */
export class ServerError extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** No process listens on the socket. */
export class UnreachableError extends Error {
  readonly socketPath: string;

  constructor(socketPath: string, reason: string, options?: ErrorOptions) {
    super(`cannot connect to ${socketPath}: ${reason}`, options);
    this.socketPath = socketPath;
  }
}

/** Says why k8sd is down, if that is the cause of the error. */
export async function explainUnreachable(error: unknown): Promise<string | undefined> {
  if (!(error instanceof Error)) return undefined;
  if (!(error instanceof UnreachableError)) return explainUnreachable(error.cause);
  return (await import("./daemon-down.ts")).whyDaemonIsDown(error.socketPath);
}

/** The connection ended before the answer was complete. */
export class LostConnectionError extends Error {}

/** Names the failed call and its cause. */
export class QueryError extends Error {
  /** Code of the daemon's error; undefined without an answer. */
  readonly code: number | undefined;

  constructor(message: string, options: { readonly code?: number; readonly cause: unknown }) {
    super(message, { cause: options.cause });
    this.code = options.code;
  }
}

/** True while the daemon starts or restarts, so that repeating the call helps. */
export function isStarting(error: unknown): boolean {
  return (
    error instanceof ServerError &&
    error.code === 503 &&
    /Database is still starting|Database is not yet ready|Daemon is shutting down/.test(error.message)
  );
}

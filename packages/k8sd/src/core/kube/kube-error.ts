import { AppError, type ErrorKind, errorText } from "@k8sd/lib/app-error.ts";
import { isTimeout } from "@k8sd/lib/wait.ts";

interface Status {
  readonly reason: string;
  readonly message: string;
  readonly retryAfterSeconds: number | undefined;
}

const kindByReason: Readonly<Record<string, ErrorKind>> = {
  NotFound: "not-found",
  AlreadyExists: "conflict",
  Conflict: "conflict",
  Unauthorized: "unauthorized",
  Forbidden: "forbidden",
  Invalid: "invalid",
  BadRequest: "invalid",
  Gone: "conflict",
  Expired: "conflict",
  ServiceUnavailable: "unavailable",
  TooManyRequests: "unavailable",
  Timeout: "timeout",
  ServerTimeout: "timeout",
};

const kindByCode: Readonly<Record<number, ErrorKind>> = {
  400: "invalid",
  401: "unauthorized",
  403: "forbidden",
  404: "not-found",
  409: "conflict",
  410: "conflict",
  422: "invalid",
  429: "unavailable",
  500: "unavailable",
  502: "unavailable",
  503: "unavailable",
  504: "timeout",
};

/** Converts an error answer of the API. `details` contains its `reason` and `code`. */
export function statusError(what: string, code: number, body: unknown): AppError {
  const status = readStatus(body);
  const kind = kindByReason[status.reason] ?? kindByCode[code] ?? "internal";
  const text = status.message === "" ? `the Kubernetes API answered ${code}` : status.message;
  return new AppError(kind, `cannot ${what}: ${text}`, {
    details: { reason: status.reason, code, retryAfterSeconds: status.retryAfterSeconds },
  });
}

/** The error of a request without a complete answer. */
export function requestError(what: string, cause: unknown, caller: AbortSignal, deadline: AbortSignal): AppError {
  if (cause instanceof AppError) return cause;
  // After an abort, the cause only says again that the request was aborted.
  const late = `cannot ${what}: the Kubernetes API did not answer in time`;
  if (isTimeout(caller)) return new AppError("cancelled", late);
  if (caller.aborted) {
    const { reason } = caller;
    const given = reason instanceof Error && !(reason instanceof DOMException) ? reason : undefined;
    return new AppError("cancelled", `cannot ${what}: it was cancelled`, { cause: given });
  }
  if (deadline.aborted) return new AppError("timeout", late);
  return new AppError("unavailable", `cannot ${what}: ${errorText(cause)}`, { cause });
}

function readStatus(body: unknown): Status {
  const text = (holder: unknown, key: string): string => {
    const value = property(holder, key);
    return typeof value === "string" ? value : "";
  };
  const retry = property(property(body, "details"), "retryAfterSeconds");
  return {
    reason: text(body, "reason"),
    message: text(body, "message"),
    retryAfterSeconds: typeof retry === "number" ? retry : undefined,
  };
}

function property(holder: unknown, key: string): unknown {
  return typeof holder === "object" && holder !== null ? Reflect.get(holder, key) : undefined;
}

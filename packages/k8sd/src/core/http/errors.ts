import { STATUS_CODES } from "node:http";
import { AppError, type ErrorKind, errorReport } from "@k8sd/lib/app-error.ts";

/** An error whose status and text are sent unchanged, because the contract defines them. */
export class HttpError extends Error {
  override readonly name = "HttpError";
  readonly status: number;

  constructor(status: number, message: string = STATUS_CODES[status] ?? "", options?: { cause?: unknown }) {
    super(message, options);
    this.status = status;
  }
}

export interface ErrorAnswer {
  readonly status: number;
  readonly message: string;
  readonly kind: ErrorKind;
  /** A bug: logged with its stack, and not shown to the client. */
  readonly unexpected: boolean;
}

/** Maps an endpoint's errors to the answers that the contract defines. */
export type FailureRule = (
  error: AppError,
  /** The decoded request. */
  request: unknown,
) => { readonly status: number; readonly message: string };

const statusByKind: Readonly<Record<ErrorKind, number>> = {
  invalid: 400,
  unauthorized: 401,
  forbidden: 403,
  "not-found": 404,
  conflict: 409,
  "not-initialised": 503,
  "already-initialised": 400,
  unavailable: 503,
  timeout: 504,
  cancelled: 500,
  internal: 500,
};

const kindByStatus: Readonly<Record<number, ErrorKind>> = {
  400: "invalid",
  401: "unauthorized",
  403: "forbidden",
  404: "not-found",
  503: "unavailable",
};

/** Maps any error to an HTTP answer. */
export function toAnswer(error: unknown, requestId: string, rule?: FailureRule, request?: unknown): ErrorAnswer {
  if (error instanceof HttpError) {
    const kind = kindByStatus[error.status] ?? "internal";
    return { status: error.status, message: error.message, kind, unexpected: false };
  }
  if (error instanceof AppError) {
    const { status, message } = rule?.(error, request) ?? {
      status: statusByKind[error.kind],
      message: errorReport(error),
    };
    return { status, message, kind: error.kind, unexpected: false };
  }
  if (error instanceof DOMException && error.name === "TimeoutError") {
    const remedy = "Look at 'k8s status' for a part of the cluster that does not answer.";
    return toAnswer(new AppError("timeout", "cannot finish the request in time", { remedy }), requestId, rule, request);
  }
  const message = `${STATUS_CODES[500]}: see the log of k8sd for request ${requestId}`;
  return { status: 500, message, kind: "internal", unexpected: true };
}

/** Answers all errors of an endpoint with this status and prefix. */
export function always(status: number, prefix: string): FailureRule {
  return (error) => ({ status, message: `${prefix}${errorReport(error)}` });
}

/** Runs a check of the request, whose errors are answered with 400. */
export function orBadRequest<T>(prepare: () => T, prefix = ""): T {
  try {
    return prepare();
  } catch (error) {
    if (error instanceof AppError) throw new HttpError(400, `${prefix}${errorReport(error)}`, { cause: error });
    throw error;
  }
}

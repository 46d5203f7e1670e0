import { AppError, type ErrorKind, errorReport } from "@k8sd/lib/app-error.ts";
import type { Problem } from "../../core/config/problems.ts";

interface Code {
  /** Of gRPC. */
  readonly code: number;
  readonly http: number;
}

const codes: Readonly<Record<ErrorKind, Code>> = {
  invalid: { code: 3, http: 400 },
  timeout: { code: 4, http: 504 },
  "not-found": { code: 5, http: 404 },
  "already-initialised": { code: 6, http: 409 },
  forbidden: { code: 7, http: 403 },
  "not-initialised": { code: 9, http: 409 },
  conflict: { code: 10, http: 409 },
  internal: { code: 13, http: 500 },
  cancelled: { code: 13, http: 500 },
  unavailable: { code: 14, http: 503 },
  unauthorized: { code: 16, http: 401 },
};

export interface AgentError extends Code {
  readonly message: string;
  /** Every field with a problem. */
  readonly fields: readonly { readonly field: string; readonly description: string }[];
  /** A bug, which clients are not told. */
  readonly unexpected: boolean;
}

export function toAgentError(error: unknown, requestId: string): AgentError {
  if (!(error instanceof AppError)) {
    const message = `Internal Server Error: see the log of k8sd for request ${requestId}`;
    return { ...codes.internal, message, fields: [], unexpected: true };
  }
  const { problems } = error.details as { readonly problems?: readonly Problem[] };
  const first = error.field === undefined ? [] : [{ field: error.field, description: errorReport(error) }];
  const all = problems?.map(({ field, message, remedy }) => ({ field, description: `${message}. ${remedy}` }));
  return { ...codes[error.kind], message: errorReport(error), fields: all ?? first, unexpected: false };
}

/** The body of a refused REST request, in the form of grpc-gateway. */
export function errorBody({ code, message, fields }: AgentError): object {
  const violations = { "@type": "type.googleapis.com/google.rpc.BadRequest", fieldViolations: fields };
  return { code, message, details: fields.length === 0 ? [] : [violations] };
}

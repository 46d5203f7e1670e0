import { AppError, errorCode, errorText } from "@k8sd/lib/app-error.ts";
import { grpcStatus } from "../protocol/enums.ts";

/** Maps a gRPC error to an AppError. Keeps the datastore's message, and no cause, which would repeat it. */
export function toAppError(action: string, error: unknown): AppError {
  const code = errorCode(error);
  const why = error instanceof Error && "details" in error ? withoutNoise(String(error.details)) : errorText(error);
  const message = `cannot ${action} the datastore: ${why}`;
  const details = { grpcCode: code };
  // etcd has no status code for a request during its shutdown, and a learner's refusal says nothing about the voters.
  switch (why === "raft: stopped" || isFromLearner(error) ? grpcStatus.unavailable : code) {
    case grpcStatus.unavailable:
      return new AppError("unavailable", message, {
        remedy: "check that the datastore runs and is reachable",
        details,
      });
    case grpcStatus.deadlineExceeded:
      return new AppError("timeout", message, { remedy: "check the datastore's load and disk", details });
    case grpcStatus.cancelled:
      return new AppError("cancelled", message, { details });
    case grpcStatus.invalidArgument:
      return new AppError("invalid", message, { details });
    case grpcStatus.notFound:
      return new AppError("not-found", message, { details });
    case grpcStatus.permissionDenied:
    case grpcStatus.unauthenticated:
      return new AppError("forbidden", message, { details });
    case grpcStatus.failedPrecondition:
    case grpcStatus.aborted:
      return new AppError("conflict", message, { details });
    case grpcStatus.outOfRange: {
      const compacted = why.includes("compacted");
      return new AppError(compacted ? "conflict" : "invalid", message, {
        details: { ...details, compacted },
      });
    }
    case grpcStatus.resourceExhausted:
      return new AppError("unavailable", message, {
        retryable: false,
        remedy: "Its quota or its disk is full; 'k8s status' on a control plane says which, and what to do.",
        details,
      });
    case grpcStatus.dataLoss:
      return new AppError("unavailable", message, {
        retryable: false,
        remedy:
          "The data of an etcd member differs from the others'. 'etcdctl alarm list' has its ID. Run 'etcdctl alarm disarm', then remove the member's node and let it join again.",
        details,
      });
    default:
      return new AppError("internal", message, { details });
  }
}

/** gRPC adds the times of its own steps to a timeout, and a note about name resolution to an error of a connection. */
function withoutNoise(details: string): string {
  return details
    .replace(/^(Deadline exceeded after [\d.]+s),.*$/s, "$1")
    .replace(/\. Last error: (?:Error: )?(.*?)\.? Resolution note:.*$/s, ": $1");
}

/** True when a learner refused the call. It answers little more than its own state; any voter answers the same call. */
export function isFromLearner(error: unknown): boolean {
  return error instanceof Error && error.message.includes("rpc not supported for learner");
}

/** True when the requested revision was compacted. */
export function isCompacted(error: unknown): boolean {
  return error instanceof AppError && error.details.compacted === true;
}

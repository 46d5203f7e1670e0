import { AppError } from "@k8sd/lib/app-error.ts";

const prefix = "cannot open the existing datastore: ";

/** The error of a server that does not find the data that it had. */
export function lostStore(reason: string, cause?: unknown): AppError {
  return new AppError("not-found", `${prefix}${reason}`, { cause });
}

/** Reads the reason of `lostStore` from a line of the server's log. */
export function lostStoreIn(line: string): string | undefined {
  return line.split(prefix)[1];
}

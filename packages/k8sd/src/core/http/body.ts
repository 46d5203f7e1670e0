import type { IncomingMessage } from "node:http";
import { bounds, fit, type UnknownKey } from "@k8sd/api-types";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import type { z } from "zod";
import { parseFirstJson } from "./json.ts";

/** Reads the body from node's message, because the contract has GET requests with a body and fetch's Request does not. */
export async function readBody(incoming: IncomingMessage, limit: number = bounds.bodyBytes): Promise<string> {
  const chunks: Buffer[] = [];
  let size = 0;
  // The message stays open after an early end, so that the answer still reaches the client.
  for await (const chunk of incoming.iterator({ destroyOnReturn: false })) {
    size += (chunk as Buffer).length;
    if (size > limit)
      throw invalid(`${usualPrefix}http: request body too large`, undefined, `Send at most ${limit} bytes.`);
    chunks.push(chunk as Buffer);
  }
  return Buffer.concat(chunks).toString("utf8");
}

const usualPrefix = "failed to parse request: ";

/** Decodes like Go's encoding/json, which clients rely on; see `parseFirstJson` and `fit`. */
export function decode<T>(schema: z.ZodType<T>, body: string, strict: boolean, prefix = usualPrefix): T {
  let json: unknown;
  try {
    json = parseFirstJson(body);
  } catch (error) {
    throw invalid(`${prefix}${errorText(error)}`);
  }
  const { value, unknown } = fit(schema, json ?? {});
  const first = unknown[0];
  if (strict && first !== undefined) throw unknownField(first, prefix);
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const { path, message } = innermost(parsed.error.issues[0]);
  const field = path.join(".");
  const where = field === "" ? "the body" : `field "${field}"`;
  throw invalid(`${prefix}json: cannot use the value of ${where}: ${message}`, field);
}

/** For a union, the alternative that failed deepest in the value is most likely the intended one. */
function innermost(issue: z.core.$ZodIssue | undefined): { path: readonly PropertyKey[]; message: string } {
  if (issue === undefined) return { path: [], message: "invalid value" };
  if (issue.code !== "invalid_union") return issue;
  const inner = issue.errors.flatMap((issues) => issues.slice(0, 1).map(innermost));
  const deepest = inner.reduce((a, b) => (b.path.length > a.path.length ? b : a), { path: [], message: issue.message });
  return { path: [...issue.path, ...deepest.path], message: deepest.message };
}

function unknownField({ key, path, suggestion }: UnknownKey, prefix: string): AppError {
  const where = path === key ? "" : ` (at "${path}")`;
  const remedy = suggestion === undefined ? undefined : `Did you mean "${suggestion}"?`;
  return invalid(`${prefix}json: unknown field ${JSON.stringify(key)}${where}`, path, remedy);
}

function invalid(message: string, field?: string, remedy?: string): AppError {
  return new AppError("invalid", message, {
    ...(field ? { field } : {}),
    ...(remedy === undefined ? {} : { remedy }),
  });
}

import { createReadStream } from "node:fs";
import { decodeText } from "@k8sd/lib/decode-text.ts";
import type { CliDeps } from "../terminal/deps.ts";

/** The daemon's limit for a request body. */
const maxFileBytes = 4 * 1024 * 1024;

/** Reads a file, or stdin for "-". */
export async function readText(path: string, deps: Pick<CliDeps, "stdin">): Promise<string> {
  const input = path === "-" ? deps.stdin() : createReadStream(path);
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of input) {
    chunks.push(Buffer.from(chunk));
    size += chunk.length;
    if (size > maxFileBytes) throw new Error(`the file is larger than ${maxFileBytes} bytes`);
  }
  return decodeText(Buffer.concat(chunks));
}

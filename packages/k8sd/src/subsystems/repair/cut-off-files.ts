import { readFile } from "node:fs/promises";
import { isMissingFile } from "@k8sd/lib/app-error.ts";

/** A power cut leaves a file empty, or with its length and zeros instead of its content. */
export const isBlank = (text: string): boolean => /^[\s\0]*$/.test(text);

/** True when the text is blank, or is the whole text up to the middle of a line. A person deletes whole lines. */
export function isCutOff(text: string, whole: string): boolean {
  if (isBlank(text)) return !isBlank(whole);
  const kept = text.replace(/\0+$/, "");
  if (kept === whole || !whole.startsWith(kept)) return false;
  return kept !== text || !(kept.endsWith("\n") || whole[kept.length] === "\n");
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** True for PEM text without a block, or with one that does not end. */
export function isCutOffPem(text: string): boolean {
  const [begins, ends] = [/-----BEGIN [A-Z ]+-----/g, /-----END [A-Z ]+-----/g].map(
    (mark) => text.match(mark)?.length ?? 0,
  );
  return ends === 0 || begins !== ends;
}

/** Reads any bytes as one character each; "" for a missing file. */
export async function readRaw(path: string): Promise<string> {
  try {
    return await readFile(path, "latin1");
  } catch (error) {
    if (isMissingFile(error)) return "";
    throw error;
  }
}

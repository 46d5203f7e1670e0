import { bounds } from "@k8sd/api-types";
import type { Position } from "@k8sd/lib/decode-text.ts";
import { CST, Lexer } from "yaml";
import type { Problem } from "./problems.ts";

const maxLines = 100_000;
/** More tokens than a document with `maxNodes` values can have. */
const maxTokens = 100_000;
/** Also counts line ends, spaces and comments, so that a file with many of them still fits. */
const maxPieces = 200_000;
/** An alias may repeat a part of the document; a document made of aliases must not fill the memory. */
export const maxNodes = 20_000;
export const maxDepth = 100;
const tooLargeRemedy = `Use at most ${maxNodes} values in ${maxDepth} levels; a value behind an alias counts again.`;

/**
 * Finds out from the tokens alone whether a document is too large, because its tree would take a minute and gigabytes before its
 * nodes could be counted.
 */
export function excessIn(text: string): Problem | undefined {
  if (hasMoreLinesThan(maxLines, text))
    return tooLarge({ line: maxLines + 1, column: 1 }, `Use at most ${maxLines} lines.`);
  let tokens = 0;
  let pieces = 0;
  let brackets = 0;
  /** Indicators in this line, each of which begins a level. */
  let indicators = 0;
  /** Anchors and tags since the last value. */
  let properties = 0;
  /** Columns at which the levels around this line begin. */
  const indents: number[] = [];
  let isNewLine = true;
  let line = 1;
  // Without a line end, the lexer would look for one at each token.
  for (const token of new Lexer().lex(`${text}\n`)) {
    const type = CST.tokenType(token);
    pieces += 1;
    if (isNewLine && type !== "newline" && type !== "comment") {
      const indent = type === "space" ? token.length : 0;
      while ((indents.at(-1) ?? -1) >= indent) indents.pop();
      indents.push(indent);
    }
    isNewLine = type === "newline";
    if (isNewLine) indicators = 0;
    else if (type === "flow-map-start" || type === "flow-seq-start") brackets += 1;
    else if (type === "flow-map-end" || type === "flow-seq-end") brackets -= 1;
    else if (brackets <= 0 && type !== null && levelIndicators.includes(type)) indicators += 1;
    if (type === "anchor" || type === "tag") properties += 1;
    else if (type === "scalar" || type === "alias") properties = 0;
    if (type === "scalar" || type === "alias" || brackets > 0) tokens += 1;
    const depth = Math.max(brackets, indicators, properties, indents.length);
    if (tokens > maxTokens || pieces > maxPieces || depth > maxDepth) {
      return tooLarge({ line, column: 1 });
    }
    // The library would join it letter by letter, each of which takes 32 bytes.
    if (type === "double-quoted-scalar" && lettersIn(token) > bounds.document) {
      return tooLarge({ line, column: 1 }, `Use at most ${bounds.document} letters in a value.`);
    }
    for (let at = token.indexOf("\n"); at !== -1; at = token.indexOf("\n", at + 1)) line += 1;
  }
  return undefined;
}

const levelIndicators: readonly string[] = ["seq-item-ind", "explicit-key-ind", "map-value-ind"];

function hasMoreLinesThan(limit: number, text: string): boolean {
  let end = -1;
  for (let line = 0; line <= limit; line += 1) {
    end = text.indexOf("\n", end + 1);
    if (end === -1) return false;
  }
  return true;
}

/** The length of the text between double quotes, where an escape is one letter. */
function lettersIn(quoted: string): number {
  let letters = quoted.length - 2;
  for (let at = quoted.indexOf("\\"); at !== -1; ) {
    const length = escapeLengths[quoted.charAt(at + 1)] ?? 2;
    letters -= length - 1;
    at = quoted.indexOf("\\", at + length);
  }
  return letters;
}

const escapeLengths: Readonly<Record<string, number>> = { x: 4, u: 6, U: 10 };

/** @param remedy for a document with too many values or levels, if not given */
export function tooLarge(at: Position, remedy: string = tooLargeRemedy): Problem {
  const why = "the document is too large";
  return { field: "", message: why, why, remedy, at };
}

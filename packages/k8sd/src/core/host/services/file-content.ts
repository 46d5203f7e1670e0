import { extname } from "node:path";
import { parse as parseToml } from "smol-toml";
import { parse as parseYaml } from "yaml";
import { ownPartOfChain } from "./cni-chain.ts";

const parsers: Readonly<Record<string, (text: string) => unknown>> = {
  ".conflist": (text) => ownPartOfChain(JSON.parse(text)),
  ".json": JSON.parse,
  ".toml": parseToml,
  ".yaml": (text) => parseYaml(text, { logLevel: "error" }),
};

/**
 * The content of a configuration file without its layout: indentation, quotes and the order of keys. Comments count, because
 * people write them. A file of another format, or with a syntax error, is its text.
 */
export function contentOfFile(path: string, text: string): string {
  const comments = /\.(toml|yaml)$/.test(path) ? (text.match(/(?<=^|\s)#.*/gm) ?? []) : [];
  return [dataOfFile(path, text), ...comments.map((comment) => comment.trim())].join("\n");
}

/** The forms in which a file of k8sd is still k8sd's: as written, reformatted, and reformatted by a tool that drops comments. */
export function formsOfFile(path: string, text: string): readonly string[] {
  return [...new Set([text, contentOfFile(path, text), dataOfFile(path, text)])];
}

/** True when the text says the same as k8sd's. */
export function hasSameContent(path: string, text: string, ours: string): boolean {
  return text === ours || formsOfFile(path, ours).includes(contentOfFile(path, text));
}

function dataOfFile(path: string, text: string): string {
  const parse = parsers[extname(path)];
  try {
    return parse === undefined ? text : JSON.stringify(parse(text), sortKeys);
  } catch {
    return text;
  }
}

function sortKeys(_key: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

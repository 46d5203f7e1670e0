import type { ConfigValues } from "@k8sd/api-types";
import { parse } from "yaml";
import { parseBoolean } from "./go-flags.ts";

/** Converts the text after `key=` to a value. */
interface ValueType<T> {
  /** @throws Error with the reason */
  parse(text: string): T;
  /** Value of a key that is not set. */
  readonly unset: T;
}

const flag: ValueType<boolean> = {
  parse: (text) => {
    const value = text === "" ? false : parseBoolean(text);
    if (value === undefined) throw new Error(`${JSON.stringify(text)} is not true or false`);
    return value;
  },
  unset: false,
};

/** Accepts Go's formats: decimal, 0x, 0b, 0o, and octal with a leading zero. */
const integer: ValueType<number> = {
  parse: (text) => {
    if (text === "") return 0;
    const [, sign, digits = ""] = /^([-+]?)(0x[\da-f_]+|0b[01_]+|0o?[0-7_]*|[1-9][\d_]*)$/i.exec(text) ?? [];
    const value = Number(digits.replaceAll("_", "").replace(/^0(?=[0-7])/, "0o"));
    if (digits === "" || !Number.isSafeInteger(value)) throw new Error(`${JSON.stringify(text)} is not a whole number`);
    return sign === "-" ? -value : value;
  },
  unset: 0,
};

const text: ValueType<string> = { parse: (value) => value, unset: "" };

/** `[a, b]` in YAML, or `a,b c`. */
const list: ValueType<string[]> = {
  parse: (value) => {
    const parsed = parseYaml(value);
    if (!Array.isArray(parsed)) return words(value);
    if (parsed.every((item) => typeof item === "string")) return parsed;
    throw new Error(`${JSON.stringify(value)} is not a list of strings`);
  },
  unset: [],
};

export const valueTypes: { readonly [Type in keyof ConfigValues]: ValueType<ConfigValues[Type]> } = {
  boolean: flag,
  integer,
  string: text,
  list,
  annotations: { parse: parseMap, unset: {} },
};

/** `{a: b, c: "d e"}` in YAML, or `a=b,c=d`. */
export function parseMap(value: string): Record<string, string> {
  const parsed = parseYaml(value);
  if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed)) return parsePairs(value);
  return Object.fromEntries(
    Object.entries(parsed).map(([key, item]: [string, unknown]) => {
      if (typeof item !== "string") throw new Error(`the value of ${JSON.stringify(key)} is not a string`);
      return [key, item];
    }),
  );
}

/** The arguments of a program may contain commas and spaces, so they end at the next annotation of k8sd. */
const programArguments = /(?<=^|[\s,])(k8sd\/v1alpha\/args\/[^\s,=]+)=(--.*?)(?=[\s,]+k8sd\/|[\s,]*$)/gs;

function parsePairs(value: string): Record<string, string> {
  const args = [...value.matchAll(programArguments)].map(([, key = "", text = ""]) => [key, text] as const);
  return { ...parseWords(value.replaceAll(programArguments, "")), ...Object.fromEntries(args) };
}

function parseWords(value: string): Record<string, string> {
  return Object.fromEntries(
    words(value).map((pair) => {
      const end = pair.indexOf("=");
      // A word that starts with a dash is part of the previous value.
      if (end > 0 && !pair.startsWith("-")) return [pair.slice(0, end), pair.slice(end + 1)];
      throw new Error(`${JSON.stringify(pair)} is not <key>=<value>; write values with spaces as {key: "a b"}`);
    }),
  );
}

function words(value: string): string[] {
  return value.split(/[\s,]+/).filter((word) => word !== "");
}

/** Keeps scalars as text. Returns undefined for invalid YAML. */
function parseYaml(value: string): unknown {
  try {
    return parse(value, { schema: "failsafe" });
  } catch {
    return undefined;
  }
}

import { nearest, takesNull, withoutWrappers } from "@k8sd/api-types";
import { normalizeText, type Position } from "@k8sd/lib/decode-text.ts";
import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseAllDocuments,
  parseDocument,
  type Scalar,
  type YAMLMap,
} from "yaml";
import { z } from "zod";
import { excessIn, maxDepth, maxNodes, tooLarge } from "./document-size.ts";
import { type Problem, throwProblems } from "./problems.ts";
import { inTypographicQuotes, syntaxProblem, withHiddenCause } from "./yaml-errors.ts";
import { scalarAsAny, scalarAsBoolean, scalarAsInteger, scalarIsNull } from "./yaml-scalar.ts";

/** Nobody reads more of them at a time, and each takes a search for the key that was meant. */
const maxProblems = 100;
/** Long enough to recognize a value; a private key in the wrong place must not be printed whole. */
const longestQuote = 40;

export interface Reading<T> {
  /** Undefined if the document does not match the schema. */
  readonly value: T | undefined;
  readonly problems: readonly Problem[];
  /** Accepted, but probably not what the author meant. */
  readonly warnings: readonly Problem[];
  /** Returns the place of a key, or of an entry below it; undefined if the document lacks the key. */
  placeOf(field: string, entry?: string | number): Position | undefined;
}

/** A document whose syntax was read, for any number of schemas. */
export type Parsed =
  | { readonly excess: Problem }
  | { readonly excess?: never; readonly text: string; readonly lines: LineCounter; readonly tree: Document.Parsed };

/**
 * Reads a configuration document by its schema, with the meaning Go's yaml.v2 gives it: `yes` and `off` are booleans, `010`
 * is eight, a bare scalar is text where text is wanted, null is absent. Finds all problems, not only the first.
 */
export function readDocument<T>(schema: z.ZodType<T>, given: string | Parsed): Reading<T> {
  const parsed = typeof given === "string" ? parse(given) : given;
  if (parsed.excess !== undefined) {
    return { value: undefined, problems: [parsed.excess], warnings: [], placeOf: () => undefined };
  }
  const { text, lines, tree } = parsed;
  const lineAt = (line: number): string => {
    const start = lines.lineStarts[line - 1];
    return start === undefined ? "" : text.slice(start, lines.lineStarts[line]).trimEnd();
  };
  const reader = createReader(lines, schema);
  const result = (value: T | undefined, problems: readonly Problem[]): Reading<T> => ({
    value: problems.length === 0 ? value : undefined,
    problems: problems.map((problem) => withHiddenCause(problem, lineAt)),
    warnings: reader.warnings,
    placeOf: reader.placeOf,
  });
  // The tree behind an error of the syntax is a guess.
  const [syntax] = tree.errors;
  if (syntax !== undefined) return result(undefined, [syntaxProblem(syntax)]);
  const value = tree.contents === null ? {} : reader.read(tree.contents, schema, "", 0);
  if (reader.problems.length > 0) return result(undefined, reader.problems);
  const checked = schema.safeParse(value ?? {});
  if (checked.success) return result(checked.data, []);
  const issues = checked.error.issues.map(({ path, message }): Problem => {
    const field = path.join(".");
    const why = message.charAt(0).toLowerCase() + message.slice(1);
    return { ...wrong(field, why, "Correct the value."), ...placed(reader.placeOf(field)) };
  });
  return result(undefined, issues);
}

/** Reads each document of a file like `readDocument`. */
export function readDocuments<T>(schema: z.ZodType<T>, given: string): readonly Reading<T>[] {
  const text = normalizeText(given);
  const excess = excessIn(text);
  if (excess !== undefined) return [readDocument(schema, { excess })];
  const lines = new LineCounter();
  const trees = parseAllDocuments(withLineEnd(text), { ...textOnly, lineCounter: lines });
  return trees.map((tree) => readDocument(schema, { text, lines, tree }));
}

/** Returns the top-level keys, whatever the schema. */
export function keysOf(parsed: Parsed): readonly string[] {
  const contents = parsed.excess === undefined ? parsed.tree.contents : undefined;
  return isMap(contents) ? contents.items.flatMap(({ key }) => (isScalar(key) ? [String(key.value).trim()] : [])) : [];
}

export function parse(given: string): Parsed {
  const text = normalizeText(given);
  const excess = excessIn(text);
  if (excess !== undefined) return { excess };
  const lines = new LineCounter();
  return { text, lines, tree: parseDocument(withLineEnd(text), { ...textOnly, lineCounter: lines }) };
}

/** The reader gives scalars their types, merges maps, and reports duplicate keys with their path. */
const textOnly = { schema: "failsafe", uniqueKeys: false, merge: false } as const;

/** JSON on one line takes too long without a line end. Elsewhere one could change a value. */
function withLineEnd(text: string): string {
  return /^\s*[[{]/.test(text) ? `${text}\n` : text;
}

/** Returns the content of a document. @throws AppError that names all problems */
export function parseText<T>(schema: z.ZodType<T>, text: string): T {
  const { value, problems } = readDocument(schema, text);
  throwProblems(problems, "cannot read the configuration: ");
  // Without a problem there is a value; one that is undefined is the schema's own.
  return value as T;
}

/** @param whole the schema of the document */
function createReader(lines: LineCounter, whole: z.ZodType) {
  let nodes = 0;
  const problems: Problem[] = [];
  const warnings: Problem[] = [];
  const places = new Map<string, { readonly at: Position; readonly text?: string }>();
  // Kept here: the library would search the whole document for each alias.
  const anchors = new Map<string, Node>();

  function positionOf(node: Node): Position {
    const { line, col } = lines.linePos(node.range?.[0] ?? 0);
    return { line, column: col };
  }

  function refuse(node: Node, found: Problem): undefined {
    problems.push({ ...found, at: positionOf(node) });
  }

  function read(node: Node, schema: z.ZodType, path: string, depth: number): unknown {
    nodes += 1;
    if (nodes > maxNodes || depth > maxDepth) {
      // Reported once, not for each further node.
      if (nodes !== Number.POSITIVE_INFINITY) problems.push(tooLarge(positionOf(node)));
      nodes = Number.POSITIVE_INFINITY;
      return undefined;
    }
    if (isAlias(node)) {
      const target = anchors.get(node.source);
      if (target !== undefined) return read(target, schema, path, depth + 1);
      const remedy = `Put text that begins with * into quotes, or define &${node.source} above.`;
      return refuse(node, wrong(path, `unknown alias ${node.source}`, remedy));
    }
    if (node.anchor !== undefined) anchors.set(node.anchor, node);
    const inner = withoutWrappers(schema, isMap(node) ? {} : undefined);
    const kind = kindOf(inner);
    const element = inner instanceof z.ZodArray ? (inner.element as z.ZodType) : anything;
    if (isScalar(node)) return readScalar(node, kind, element, path);
    if (isSeq(node)) {
      if (kind !== "list" && kind !== "any") return refuse(node, unfit(kind, path, "a list"));
      return node.items.map((item, index) => readItem(item as Node, element, `${path}[${index}]`, depth + 1));
    }
    if (kind !== "map" && kind !== "any") return refuse(node, unfit(kind, path, "a map"));
    return readMap(node as YAMLMap, inner, path, depth);
  }

  function readItem(item: Node, element: z.ZodType, path: string, depth: number): unknown {
    places.set(path, { at: positionOf(item), ...(isScalar(item) ? { text: String(item.value) } : {}) });
    const value = read(item, element, path, depth);
    if (value !== null || takesNull(element)) return value;
    return refuse(item, wrong(path, "an empty item", "Remove the item, or write what belongs there."));
  }

  function readMap(map: YAMLMap, schema: z.ZodType, path: string, depth: number): Record<string, unknown> {
    const entries = new Map<string, unknown>();
    // What "<<" brings stands behind the map's own keys.
    const inherited = new Map<string, unknown>();
    for (const { key: keyNode, value: valueNode } of map.items as { key: Node; value: Node | null }[]) {
      if (problems.length >= maxProblems) break;
      if (!isScalar(keyNode)) {
        refuse(keyNode, wrong(path, "a key that is no word", "Write keys as words, and text with brackets in quotes."));
        continue;
      }
      const written = String(keyNode.value);
      if (written === "<<") {
        const merged = valueNode === null ? {} : read(valueNode, schema, path, depth + 1);
        for (const [name, value] of Object.entries((merged ?? {}) as object)) inherited.set(name, value);
        continue;
      }
      const entry = entryOf(schema, written, path, keyNode);
      if (entry === undefined) continue;
      if (entries.has(entry.key)) {
        refuse(keyNode, wrong(join(path, written), "this key stands twice", "Keep one of them."));
        continue;
      }
      const here = join(path, entry.key);
      const shown = isScalar(valueNode) && !(valueNode.type === "PLAIN" && valueNode.value === "");
      places.set(here, { at: positionOf(shown ? valueNode : keyNode) });
      const value = valueNode === null ? null : read(valueNode, entry.schema, here, depth + 1);
      entries.set(entry.key, value === null && !takesNull(entry.schema) ? undefined : value);
    }
    return Object.fromEntries([...inherited, ...entries].filter(([, value]) => value !== undefined));
  }

  /** Finds the schema of a key. The API accepts keys in any letter case, so files may too. */
  function entryOf(
    schema: z.ZodType,
    written: string,
    path: string,
    node: Node,
  ): { readonly key: string; readonly schema: z.ZodType } | undefined {
    if (schema instanceof z.ZodRecord) return { key: written, schema: schema.valueType as z.ZodType };
    if (!(schema instanceof z.ZodObject)) return { key: written, schema: anything };
    const shape: Record<string, z.ZodType> = schema.shape;
    const known = Object.hasOwn(shape, written)
      ? written
      : Object.keys(shape).find((key) => key.toLowerCase() === written.trim().toLowerCase());
    const field = join(path, written);
    if (known === undefined) {
      const remedy = wrongLevel(written, shape, whole) ?? otherName(written, shape);
      const why = "unknown key";
      return refuse(node, { field, message: `${why} ${JSON.stringify(field)}`, why, remedy });
    }
    if (known !== written) {
      const found = wrong(field, `read as ${JSON.stringify(known)}`, `Write ${JSON.stringify(known)}.`);
      warnings.push({ ...found, at: positionOf(node) });
    }
    return { key: known, schema: shape[known] as z.ZodType };
  }

  /** @param element the schema of a list's items */
  function readScalar(scalar: Scalar, kind: Kind, element: z.ZodType, path: string): unknown {
    const text = String(scalar.value ?? "");
    const plain = scalar.type === "PLAIN" && scalar.tag === undefined;
    if (plain && scalarIsNull(text)) return null;
    const quoted = plain ? inTypographicQuotes(text) : undefined;
    if (quoted !== undefined) {
      const remedy = `Write ${JSON.stringify(quoted)}.`;
      return refuse(scalar, wrong(path, "typographic quotes are part of the text", remedy));
    }
    switch (kind) {
      case "text":
        return text;
      case "boolean":
      case "number": {
        const value = kind === "boolean" ? scalarAsBoolean(text) : scalarAsInteger(text);
        if (plain && value !== undefined) return value;
        const found = unfit(kind, path, JSON.stringify(text.slice(0, longestQuote)));
        return refuse(scalar, value === undefined ? found : { ...found, remedy: `Write ${text} without quotes.` });
      }
      case "list":
        // One item needs no list; several in one text could be separated by anything.
        return /^[^\s,;]+$/.test(text) && kindOf(element) !== "map"
          ? [text]
          : refuse(scalar, unfit(kind, path, "text"));
      case "map":
        return refuse(scalar, unfit(kind, path, "text"));
      case "any":
        return plain ? scalarAsAny(text) : text;
    }
  }

  function placeOf(field: string, entry?: string | number): Position | undefined {
    const within =
      typeof entry === "string"
        ? (places.get(join(field, entry)) ??
          [...places].find(([path, { text }]) => path.startsWith(`${field}[`) && text === entry)?.[1])
        : places.get(`${field}[${entry}]`);
    return (within ?? places.get(field))?.at;
  }

  return { read, problems, warnings, placeOf };
}

const anything = z.json();

/** For a key with too little or too much space before it. */
function wrongLevel(key: string, shape: Readonly<Record<string, z.ZodType>>, whole: z.ZodType): string | undefined {
  const has = (schema: z.ZodType) => Object.hasOwn(shapeOf(schema), key);
  const parents = Object.entries(shape).flatMap(([name, schema]) => (has(schema) ? [name] : []));
  if (parents.length > 1) return "Indent it below the key that it belongs to.";
  if (parents.length === 1) return `Indent it below "${parents[0]}:".`;
  return has(whole) ? "Move it to the beginning of its line, outside of all other keys." : undefined;
}

function otherName(key: string, shape: Readonly<Record<string, z.ZodType>>): string {
  const meant = nearest(key, Object.keys(shape));
  return meant === undefined ? "Remove it." : `Did you mean ${JSON.stringify(meant)}?`;
}

function shapeOf(schema: z.ZodType): Readonly<Record<string, z.ZodType>> {
  const inner = withoutWrappers(schema, {});
  return inner instanceof z.ZodObject ? inner.shape : {};
}

type Kind = "text" | "boolean" | "number" | "list" | "map" | "any";

function kindOf(schema: z.ZodType): Kind {
  if (schema instanceof z.ZodString) return "text";
  if (schema instanceof z.ZodBoolean) return "boolean";
  if (schema instanceof z.ZodNumber) return "number";
  if (schema instanceof z.ZodArray) return "list";
  return schema instanceof z.ZodObject || schema instanceof z.ZodRecord ? "map" : "any";
}

const wanted: Readonly<Record<Exclude<Kind, "any">, readonly [what: string, remedy: string]>> = {
  text: ["text", "Write one value behind the key."],
  boolean: ["true or false", "Write true or false."],
  number: ["a whole number", "Write a whole number."],
  list: ["a list", "Write a list: [first, second]."],
  map: ["a map of keys to values", "Write keys with their values below it, indented."],
};

function unfit(kind: Exclude<Kind, "any">, path: string, found: string): Problem {
  const [what, remedy] = wanted[kind];
  return wrong(path, `${found} is not ${what}`, remedy);
}

/** @param why the reason, without the key */
function wrong(field: string, why: string, remedy: string): Problem {
  return { field, message: field === "" ? why : `${field}: ${why}`, why, remedy };
}

function placed(at: Position | undefined): Pick<Problem, "at"> {
  return at === undefined ? {} : { at };
}

function join(path: string, key: string): string {
  return path === "" ? key : `${path}.${key}`;
}

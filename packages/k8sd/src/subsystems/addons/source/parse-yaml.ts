import { setImmediate } from "node:timers/promises";
import { errorText } from "@k8sd/lib/app-error.ts";
import { Composer, type Document, Lexer, LineCounter, Parser, visit } from "yaml";
import { syntaxProblem } from "../../../core/config/yaml-errors.ts";
import { scalarAsAny, scalarIsNull } from "../../../core/config/yaml-scalar.ts";
import { invalidAt } from "../content.ts";

export interface YamlDocument {
  /** `FILE:LINE` */
  readonly place: string;
  readonly value: unknown;
}

/** Large CRDs take seconds, and the daemon has one thread. */
const tokensInOneGo = 20_000;
/** Far deeper than the schema of any CRD. */
const maxDepth = 200;

/** Reads the documents of a file with the meaning that kubectl gives them. Empty documents are left out. */
export async function parseYaml(file: string, text: string, signal: AbortSignal): Promise<readonly YamlDocument[]> {
  const lines = new LineCounter();
  lines.addNewLine(0);
  const placeOf = (offset: number): string => `${file}:${lines.linePos(offset).line}`;
  const parser = new Parser(lines.addNewLine);
  const composer = new Composer({ schema: "failsafe", merge: true, uniqueKeys: false, logLevel: "silent" });
  const documents: YamlDocument[] = [];
  const take = (trees: Iterable<Document.Parsed>): void => {
    for (const tree of trees) {
      const place = placeOf(tree.contents?.range[0] ?? tree.range[0]);
      const value = contentOf(tree, place, placeOf);
      if (value !== null) documents.push({ place, value });
    }
  };
  let count = 0;
  // Without a line end, the lexer would look for one at each token of JSON.
  for (const lexeme of new Lexer().lex(text.trimStart().startsWith("{") ? `${text}\n` : text)) {
    for (const token of parser.next(lexeme)) take(composer.next(token));
    if (parser.stack.length > maxDepth) {
      throw invalidAt(placeOf(parser.offset), `it has more than ${maxDepth} levels`, "Check the brackets.");
    }
    if (++count % tokensInOneGo === 0) await setImmediate(undefined, { signal });
  }
  for (const token of parser.end()) take(composer.next(token));
  take(composer.end(true, text.length));
  return documents;
}

function contentOf(tree: Document.Parsed, place: string, placeOf: (offset: number) => string): unknown {
  const [error] = tree.errors;
  if (error !== undefined) {
    const { why, message, remedy } = syntaxProblem(error);
    throw invalidAt(placeOf(error.pos[0]), why ?? message, remedy);
  }
  visit(tree, {
    Scalar(role, node) {
      if (role === "key" || node.type !== "PLAIN" || node.tag?.endsWith(":str")) return;
      const text = String(node.value ?? "");
      node.value = scalarIsNull(text) ? null : scalarAsAny(text);
    },
  });
  try {
    const value: unknown = tree.toJS({ maxAliasCount: 10_000 });
    // An alias inside its own anchor has no JSON.
    JSON.stringify(value);
    return value;
  } catch (cause) {
    throw invalidAt(place, errorText(cause).split("\n")[0] ?? "", "Check the anchors and aliases of this document.");
  }
}

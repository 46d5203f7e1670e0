import type { ErrorCode, YAMLParseError } from "yaml";
import type { Problem } from "./problems.ts";

/** Frequent errors in plain words, because the library's texts are for parser developers. */
const known: { readonly [Code in ErrorCode]?: readonly [why: string, remedy: string] } = {
  MULTIPLE_DOCS: ["a second document begins here", "Give one document; take out the line with ---."],
  TAB_AS_INDENT: ["a tab indents this line", "Indent with spaces."],
  MULTILINE_IMPLICIT_KEY: ["this line has no colon with a space behind it", "Write KEY: VALUE."],
  BLOCK_AS_IMPLICIT_KEY: [
    "this value has a colon in it, or keys below it",
    "Put text with a colon into quotes; write nested keys on lines of their own.",
  ],
  BAD_SCALAR_START: ["text cannot begin with this character", "Put the text into quotes."],
};

const unclosed = ["a bracket is not closed", "Close it, or indent the lines up to its end."] as const;

export function syntaxProblem({ code, message, linePos }: YAMLParseError): Problem {
  const own = message.split(/ at line \d+|\n/, 1)[0] ?? "";
  const [why, remedy] = (own.startsWith("Flow ") ? unclosed : known[code]) ?? [
    own.charAt(0).toLowerCase() + own.slice(1),
    "Correct the YAML.",
  ];
  const [start] = linePos ?? [];
  return { field: "", message: why, remedy, ...(start && { at: { line: start.line, column: start.col } }) };
}

/** Characters that chats, web pages and word processors leave in copied text. */
const pasted: readonly (readonly [found: RegExp, why: string, remedy: string])[] = [
  [/(?<=^\s*)```/, "a Markdown fence is not YAML", "Remove the lines with ```."],
  [/[\u00a0\u2000-\u200a\u202f\u3000]/, "this space is not an ordinary one", "Replace it with a space."],
  [/[\u00ad\u200b-\u200f\u2060\ufeff]/, "an invisible character stands here", "Delete it, or write the line again."],
];

/** People write shorter lines; the limit keeps thousands of problems in one long line cheap. */
const longestLine = 4096;

/** Names an invisible character in the line as the likely cause of a problem. */
export function withHiddenCause(problem: Problem, lineAt: (line: number) => string): Problem {
  const { at, field } = problem;
  if (at === undefined) return problem;
  const line = lineAt(at.line).slice(0, longestLine);
  for (const [pattern, why, remedy] of pasted) {
    const index = line.search(pattern);
    if (index !== -1) return { field, message: why, remedy, at: { line: at.line, column: index + 1 } };
  }
  return problem;
}

/** Returns the text between typographic quotes, which YAML takes for letters. */
export function inTypographicQuotes(text: string): string | undefined {
  return /^[\u2018-\u201f\u00ab\u00bb](.*)[\u2018-\u201f\u00ab\u00bb]$/s.exec(text)?.[1];
}

import { AppError } from "@k8sd/lib/app-error.ts";
import type { Position } from "@k8sd/lib/decode-text.ts";

/** A problem in a configuration. */
export interface Problem {
  /** Key as the user writes it: `dns.service-ip`. "" = the whole document. */
  readonly field: string;
  /** A sentence part that contains the key. */
  readonly message: string;
  readonly remedy: string;
  /** The list item or map key with the problem, or the index of an item that may be secret. */
  readonly entry?: string | number;
  /** The message without the key, for output that shows the key beside it. */
  readonly why?: string;
  /** Position in the document. */
  readonly at?: Position;
}

export function problem(field: string, message: string, remedy: string, entry?: string | number): Problem {
  return { field, message, remedy, ...(entry === undefined ? {} : { entry }) };
}

/** Throws all problems in one error, with the text and remedy of the first. */
export function throwProblems(problems: readonly Problem[], prefix = ""): void {
  const [first, ...others] = problems;
  if (first === undefined) return;
  const text = ({ message, at }: Problem) => (at === undefined ? message : `${message} (line ${at.line})`);
  const also = others.length === 0 ? "" : ` (also: ${others.map(text).join("; ")})`;
  throw new AppError("invalid", `${prefix}${text(first)}${also}`, {
    ...(first.field === "" ? {} : { field: first.field }),
    remedy: first.remedy,
    details: { problems },
  });
}

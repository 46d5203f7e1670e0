import { caBundleFault } from "../pki/ca-bundle.ts";
import { type Problem, problem } from "./problems.ts";

/** Checks an optional key with CA certificates. Does not quote the value, which may be a private key by mistake. */
export function caProblems(field: string, text: string | undefined): readonly Problem[] {
  const fault = text ? caBundleFault(text) : undefined;
  if (fault === undefined) return [];
  const remedy = `Give the content of a file with valid certificates and no key: ${field}="$(cat ca.crt)".`;
  return [problem(field, `${field} ${fault}`, remedy)];
}

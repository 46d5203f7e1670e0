import { errorText } from "@k8sd/lib/app-error.ts";
import type { Host, RunOptions } from "./host.ts";

export interface TrialFailure {
  /** "untried" proves nothing: the machine gave k8sd no namespace, or no result in time. */
  readonly kind: "missing" | "refused" | "untried";
  /** The first line of the program's complaint. */
  readonly reason: string;
}

/** Of `unshare` and of shells, when they do not find a program. */
const notFound = 127;
const anyExitCode = Array.from({ length: 255 }, (_, index) => index + 1);

/**
 * Proves that a program and the kernel can do something, by doing it in a network namespace that ends with the program. Several
 * commands share a namespace through `sh -ec`.
 * @returns undefined when the command succeeds
 */
export async function tryInEmptyNamespace(
  argv: readonly string[],
  host: Pick<Host, "run">,
  options: Pick<RunOptions, "signal" | "input">,
): Promise<TrialFailure | undefined> {
  try {
    const settings = { ...options, okExitCodes: anyExitCode, env: { LC_ALL: "C" } };
    const { exitCode, stderr } = await host.run(["unshare", "--net", "--", ...argv], settings);
    if (exitCode === 0) return undefined;
    const lines = stderr.split("\n").map((line) => line.trim());
    const reason = lines.find((line) => line !== "" && !/^(# )?warning:/i.test(line)) ?? `exit code ${exitCode}`;
    // The lock of iptables-legacy is a file, which all namespaces share.
    if (/unshare failed|xtables lock/.test(reason)) return { kind: "untried", reason };
    return { kind: exitCode === notFound ? "missing" : "refused", reason };
  } catch (error) {
    options.signal.throwIfAborted();
    return { kind: "untried", reason: errorText(error) };
  }
}

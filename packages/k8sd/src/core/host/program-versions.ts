import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { Host } from "./host.ts";

const queryMs = 10_000;

/** Reads what a program prints as its version. @returns undefined when it is missing or does not run */
export async function readProgramVersion(
  program: string,
  { run }: Pick<Host, "run">,
  signal: AbortSignal,
): Promise<string | undefined> {
  const printed = await run([program, "--version"], { signal, timeoutMs: queryMs }).catch(() => {
    signal.throwIfAborted();
    return undefined;
  });
  // Further lines have versions of other things, such as protocols.
  const [line = ""] = (printed?.stdout || printed?.stderr || "").split("\n");
  return /\bv?(\d+\.\d+\.\d+\S*)/.exec(line)?.[1];
}

/**
 * Returns a function that reads the versions of the node's programs, by name. Kubernetes' is that of the installed kubelet, and absent
 * without one; whatever needs kubelet reports that. kubelet runs only when its file has changed, because after a boot each run takes the
 * processor from kube-apiserver.
 */
export function createProgramVersions(
  host: Pick<Host, "paths" | "run">,
  own: { readonly k8sd: string; readonly kubernetes: boolean },
): (signal: AbortSignal) => Promise<Readonly<Record<string, string>>> {
  const kubelet = join(host.paths.bin, "kubelet");
  let last: { readonly file: string; readonly kubernetes: string } | undefined;

  /** @returns undefined without a kubelet */
  async function describeFile(): Promise<string | undefined> {
    const found = await stat(kubelet).catch(() => undefined);
    return found && [found.dev, found.ino, found.size, found.mtimeMs].join(" ");
  }

  return async (signal) => {
    if (!own.kubernetes) return { k8sd: own.k8sd };
    const file = await describeFile();
    if (file === undefined) return { k8sd: own.k8sd };
    if (last?.file !== file) {
      const kubernetes = await readProgramVersion(kubelet, host, signal);
      // A program that did not answer is asked again.
      if (kubernetes === undefined) return { k8sd: own.k8sd };
      last = { file, kubernetes };
    }
    return { k8sd: own.k8sd, kubernetes: last.kubernetes };
  };
}

import { expect } from "vitest";
import { k8s } from "../../expect-node.ts";
import type { Host } from "../../hosts/types.ts";

/** The reasons that `k8s status` lists under "not ready because", each as "CONDITION: MESSAGE". */
export async function reasonsOf(host: Host): Promise<readonly string[]> {
  const { stderr, exitCode } = await k8s(host, ["status"]);
  if (exitCode !== 0) return [stderr];
  const [, listed = ""] = /^not ready because:\n((?: {2}.*\n)+)/m.exec(stderr) ?? [];
  return listed.split("\n").flatMap((line) => (line === "" ? [] : [line.trim()]));
}

/** Waits until the status gives this reason and no other. */
export async function onlyReason(host: Host, pattern: RegExp): Promise<string> {
  let reasons: readonly string[] = [];
  const read = async (): Promise<readonly string[]> => {
    reasons = await reasonsOf(host);
    return reasons;
  };
  await expect.poll(read, { timeout: 120_000, interval: 2_000 }).toEqual([expect.stringMatching(pattern)]);
  return reasons[0] ?? "";
}

/** Runs the command that a message of the status advises. */
export async function followAdvice(host: Host, message: string): Promise<void> {
  const [, command = "false"] = /\b[Rr]un '([^']+)'/.exec(message) ?? [];
  await host.run("sh", "-c", command);
}

export const datastoreText = async (host: Host): Promise<string> => (await k8s(host, ["datastore", "status"])).stdout;

import { expect } from "vitest";
import { k8s } from "../../expect-node.ts";
import type { Host } from "../../hosts/types.ts";

/** k8sd promises a minute; a busy machine may need longer. */
const timeout = 180_000;

/** The text of a condition that is not met; empty when it is. */
export async function messageOf(host: Host, condition: string): Promise<string> {
  const { stdout, stderr } = await k8s(host, ["status", "--output-format", "json"]);
  if (stdout === "") return stderr;
  const { conditions } = JSON.parse(stdout) as { conditions: { name: string; ok: boolean; message: string }[] };
  return conditions.find(({ name, ok }) => name === condition && !ok)?.message ?? "";
}

export interface Fault {
  /** Shell commands on the host. */
  readonly make: string;
  readonly undo: string;
  readonly condition?: string;
  /** Text in the message, including the command that repairs the fault. */
  readonly says: readonly string[];
}

/** Causes a fault, and expects that a host reports it until the fault is repaired. */
export async function isTold(host: Host, fault: Fault, by = host): Promise<void> {
  const { make, undo, says, condition = "PodNetworkReady" } = fault;
  await expect.poll(() => messageOf(by, condition), { timeout, interval: 1_000 }).toBe("");
  const began = performance.now();
  const seconds = () => ((performance.now() - began) / 1000).toFixed(0);
  await host.run("sh", "-c", make);
  try {
    for (const text of says)
      await expect.poll(() => messageOf(by, condition), { timeout, interval: 1_000 }).toContain(text);
    console.log(`${make}: told after ${seconds()} s`);
  } finally {
    await host.run("sh", "-c", undo);
  }
  await expect.poll(() => messageOf(by, condition), { timeout, interval: 1_000 }).toBe("");
}

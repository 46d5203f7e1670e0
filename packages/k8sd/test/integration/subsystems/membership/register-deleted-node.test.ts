import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { annotation } from "../../../../src/core/config/annotations.ts";
import { createNotices } from "../../../../src/core/node/notices.ts";
import {
  type RegisterNodeDeps,
  registerDeletedNode,
} from "../../../../src/subsystems/membership/register-deleted-node.ts";

/** The worker w1. When its Node exists at a run, it is deleted during that run. */
async function worker(annotations: Readonly<Record<string, string>> = {}) {
  const args = await mkdtemp(join(tmpdir(), "k8sd-register-"));
  onTestFinished(() => rm(args, { recursive: true }));
  const state = { exists: true, active: true, busy: false, kubelet: "running", now: 0, restarts: 0 };
  const selectors = new Set<string>();
  const object = { metadata: { name: "w1" } };
  const notices = createNotices();
  const deps = {
    self: () => ({ config: { annotations }, spec: { name: "w1", paths: { args } } }),
    kube: async () => ({
      list: async (_nodes: unknown, { fieldSelector }: { fieldSelector: string }) => {
        selectors.add(fieldSelector);
        return { items: state.exists ? [object] : [], resourceVersion: "1" };
      },
      watch: async function* (_nodes: unknown, options: { fieldSelector: string; signal: AbortSignal }) {
        options.signal.throwIfAborted();
        selectors.add(options.fieldSelector);
        state.exists = false;
        yield { type: "DELETED", object };
      },
      [Symbol.dispose]: () => {},
    }),
    isActive: async () => state.active,
    isBusy: () => state.busy,
    services: { status: async () => ({ state: state.kubelet }), restart: async () => void state.restarts++ },
    notices,
    log: { warn: () => {} },
    now: () => state.now,
  };
  const controller = registerDeletedNode(deps as unknown as RegisterNodeDeps);
  /** @returns the number of restarts so far */
  const run = async (change: Partial<typeof state> = {}): Promise<number> => {
    Object.assign(state, change);
    await controller.reconcile(AbortSignal.timeout(10_000));
    return state.restarts;
  };
  return { run, args, selectors, notice: () => notices.all()[0]?.message };
}

describe("registerDeletedNode", () => {
  test("restarts kubelet when the Node is deleted, and watches no other Node", async () => {
    const { run, selectors, notice } = await worker();
    expect(await run()).toBe(1);
    expect([...selectors]).toEqual(["metadata.name=w1"]);
    expect(notice()).toContain("'k8s remove-node w1'");
    expect(await run({ exists: true, active: false })).toBe(1);
    expect(notice()).toBeUndefined();
  });

  test("gives kubelet time to register, and more after each restart", async () => {
    const { run } = await worker();
    expect(await run({ exists: false })).toBe(0);
    expect([await run({ now: 29_000 }), await run({ now: 30_000 })]).toEqual([0, 1]);
    expect([await run({ now: 89_000 }), await run({ now: 90_000 })]).toEqual([1, 2]);
  });

  test.each([
    ["the node is leaving or removed", { active: false }],
    ["an operation runs", { busy: true }],
    ["kubelet is stopped", { kubelet: "stopped" }],
  ])("does nothing while %s", async (_when, change) => {
    const { run, notice } = await worker();
    expect(await run(change)).toBe(0);
    expect(notice()).toBeUndefined();
  });

  test("only reports a Node that someone else registers or deletes", async () => {
    const managed = await worker({ [annotation.skipNodeCleanupOnRemove]: "true" });
    expect(await managed.run()).toBe(0);
    expect(managed.notice()).toContain("Restart kubelet to register it again");
    const manual = await worker();
    await writeFile(join(manual.args, "kubelet"), "--register-node=false\n");
    expect(await manual.run()).toBe(0);
    expect(manual.notice()).toContain("create the Node yourself");
  });
});

import { pino } from "pino";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { runGuard } from "../../../../src/subsystems/failover/fence/guard.ts";
import type { FoundWatchdog } from "../../../../src/subsystems/failover/fence/watchdog.ts";

// The fake clock does not reach Node's own promises.
vi.mock("node:timers/promises", () => ({
  setTimeout: (milliseconds: number, _: unknown, { signal }: { signal: AbortSignal }) =>
    new Promise((resolve, reject) => {
      if (signal.aborted) reject(signal.reason);
      setTimeout(resolve, milliseconds);
      signal.addEventListener("abort", () => reject(signal.reason));
    }),
}));
beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const pass = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1_000);

function start(given: { isArmed?: boolean; isConnected?: boolean; needsReset?: boolean; found?: FoundWatchdog } = {}) {
  const node = {
    isArmed: false,
    isConnected: true,
    isTainted: false,
    hasPromised: false,
    permit: undefined as number | undefined,
    podStops: 0,
    keptAliveAt: undefined as number | undefined,
    ...given,
  };
  const call = async (hasPromised: boolean) => {
    if (!node.isConnected) throw new Error("no route");
    node.hasPromised = hasPromised;
    return !node.isTainted;
  };
  const set = async (changes: Partial<typeof node>) => void Object.assign(node, changes);
  const stop = new AbortController();
  const ended = runGuard(
    {
      files: {
        isArmed: async () => node.isArmed,
        arm: () => set({ isArmed: true }),
        disarm: () => set({ isArmed: false, permit: undefined }),
        permit: async () => node.permit,
        setPermit: (permit) => set({ permit }),
        watchdog: async () => undefined,
        setWatchdog: () => set({}),
        servers: async () => undefined,
        setServers: () => set({}),
        refusal: async () => undefined,
        setRefusal: () => set({}),
      },
      promise: {
        check: () => call(node.hasPromised),
        renew: () => call(true),
        withdraw: async () => void (await call(false)),
      },
      findWatchdog: async () => given.found ?? { device: "/dev/watchdog0" },
      watchdog: () => ({
        keepAlive: () => void set({ keptAliveAt: Date.now() }),
        stop: () => void set({ keptAliveAt: undefined }),
      }),
      stopPods: async () => {
        node.podStops++;
        if (given.needsReset) throw new Error("a volume hangs");
      },
      uptime: Date.now,
      log: pino({ level: "silent" }),
    },
    stop.signal,
  );
  const end = async () => {
    stop.abort();
    await Promise.all([ended, pass(15)]);
  };
  return { node, end, starvedSeconds: () => (Date.now() - (node.keptAliveAt ?? 0)) / 1_000 };
}

test("outlasts a short outage, stops the Pods in a long one without a reset, and permits them again", async () => {
  const { node, starvedSeconds } = start();
  await pass(10);
  node.isConnected = false;
  await pass(29);
  expect(node).toMatchObject({ hasPromised: true, podStops: 0, permit: expect.any(Number) });
  await pass(60);
  expect([node.podStops > 0, node.permit, starvedSeconds() <= 1]).toEqual([true, undefined, true]);
  node.isConnected = true;
  await pass(3);
  expect(node.permit).toBeDefined();
});

test("sends no keep-alive after 35 s when killing the Pods is not enough", async () => {
  const { node, starvedSeconds } = start({ needsReset: true });
  await pass(10);
  node.isConnected = false;
  await pass(100);
  expect(starvedSeconds()).toBeGreaterThanOrEqual(65);
});

test("stops the Pods at once when the node is out of service", async () => {
  const { node } = start();
  await pass(10);
  node.isTainted = true;
  await pass(7);
  expect([node.podStops > 0, node.permit]).toEqual([true, undefined]);
});

test.each([
  ["without the cluster", { isConnected: false }],
  ["without a watchdog", { isArmed: true, found: { problem: "none" } }],
])("promises and stops nothing %s", async (_, given) => {
  const { node } = start(given);
  await pass(100);
  expect(node).toMatchObject({ isArmed: false, hasPromised: false, podStops: 0, keptAliveAt: undefined });
});

test("withdraws its promise when it ends", async () => {
  const { node, end } = start();
  await pass(10);
  await end();
  expect(node).toMatchObject({ isArmed: false, hasPromised: false, podStops: 0, keptAliveAt: undefined });
});

test("keeps a promise that it cannot withdraw", async () => {
  const { node, end } = start();
  await pass(10);
  node.isConnected = false;
  await end();
  expect(node).toMatchObject({ isArmed: true, permit: undefined, podStops: 1, keptAliveAt: undefined });
});

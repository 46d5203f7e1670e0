import { pino } from "pino";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { createBackends } from "../../src/backends.ts";
import type { Endpoint } from "../../src/endpoints-file.ts";

const times = { checkMs: 10_000, firstRetryMs: 500, maxRetryMs: 15_000, graceMs: 60_000 };
const endpoint = (host: string): Endpoint => ({ host, port: 6443, text: `${host}:6443` });
const [one, two] = [endpoint("10.0.0.1"), endpoint("10.0.0.2")];

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

describe("backends", () => {
  test.each(["succeeds", "fails"])(
    "drops a removed API server after its grace period, also if a running probe %s",
    async (outcome) => {
      const probes: PromiseWithResolvers<void>[] = [];
      const probe = ({ host }: Endpoint) => {
        if (host === two.host) return Promise.resolve();
        const running = Promise.withResolvers<void>();
        probes.push(running);
        return running.promise;
      };
      const backends = createBackends(times, { log: pino({ level: "silent" }), probe });
      backends.set([one, two]);
      await vi.advanceTimersByTimeAsync(1);
      const close = vi.fn();
      backends
        .all()
        .find((backend) => backend.endpoint === one)
        ?.relays.add({ close });
      backends.set([two]);
      if (outcome === "fails") probes[0]?.reject(new Error("silent"));
      else probes[0]?.resolve();
      await vi.advanceTimersByTimeAsync(times.graceMs - 1_000);
      expect(close).not.toHaveBeenCalled();
      await vi.advanceTimersByTimeAsync(2_000);
      expect(backends.all().map((backend) => backend.endpoint)).toEqual([two]);
      expect(close).toHaveBeenCalledOnce();
      backends.stop();
    },
  );

  test("closes the connections to a removed API server as soon as its address is gone", async () => {
    let isGone = false;
    const probe = async ({ host }: Endpoint) => {
      if (isGone && host === one.host) throw Object.assign(new Error("no route"), { code: "EHOSTUNREACH" });
    };
    const backends = createBackends(times, { log: pino({ level: "silent" }), probe });
    backends.set([one]);
    const close = vi.fn();
    backends.all()[0]?.relays.add({ close });
    backends.set([two]);
    await vi.advanceTimersByTimeAsync(10_000);
    expect(close).not.toHaveBeenCalled();
    isGone = true;
    await vi.advanceTimersByTimeAsync(2_000);
    expect(close).toHaveBeenCalledOnce();
    backends.stop();
  });

  test.each([
    ["an hour", 3_600_000],
    ["a year", 365 * 86_400_000],
  ])("continues to probe after the system clock was set back by %s", async (_how, backMs) => {
    const probe = vi.fn(async () => {});
    const backends = createBackends(times, { log: pino({ level: "silent" }), probe });
    backends.set([one]);
    await vi.advanceTimersByTimeAsync(times.checkMs + 1);
    expect(probe).toHaveBeenCalledTimes(2);
    vi.setSystemTime(Date.now() - backMs);
    await vi.advanceTimersByTimeAsync(3 * times.checkMs);
    expect(probe).toHaveBeenCalledTimes(5);
    backends.stop();
  });
});

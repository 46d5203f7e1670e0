import { pino } from "pino";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { runController } from "../../../../src/core/operations/controller.ts";
import { createTrigger, wokenBy } from "../../../../src/core/operations/triggers.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Runs a controller that pauses for a minute. */
function start(during: (run: number) => void = () => {}) {
  const { trigger, fire } = createTrigger();
  const stop = new AbortController();
  const runs: number[] = [];
  const reconcile = async () => {
    await Promise.resolve();
    during(runs.push(performance.now()));
    return 60_000;
  };
  const ended = runController(wokenBy({ name: "test", reconcile }, trigger), pino({ level: "silent" }), stop.signal);
  return { runs, fire, stop, ended };
}

test("a trigger ends the pause, at most twice a second", async () => {
  const { runs, fire } = start();
  await vi.advanceTimersByTimeAsync(10_000);
  for (let at = 0; at < 10; at++) {
    fire();
    await vi.advanceTimersByTimeAsync(40);
  }
  await vi.advanceTimersByTimeAsync(10_000);
  expect(runs).toEqual([0, 10_000, 10_500]);
});

test("a trigger during a run causes another run", async () => {
  const { runs, fire } = start((run) => run === 1 && fire());
  await vi.advanceTimersByTimeAsync(10_000);
  expect(runs).toEqual([0, 500]);
});

test("long pauses end on whole seconds, and the signal ends them at once", async () => {
  await vi.advanceTimersByTimeAsync(300);
  const { runs, stop, ended } = start();
  await vi.advanceTimersByTimeAsync(130_000);
  stop.abort();
  await Promise.all([ended, vi.advanceTimersByTimeAsync(1)]);
  expect(runs).toEqual([300, 60_000, 120_000]);
});

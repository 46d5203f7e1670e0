import { sleep } from "@k8sd/lib/wait.ts";
import type { Controller } from "./controller.ts";

/** Other nodes can cause wake-ups, so their rate is limited. */
const restMs = 1_000;

/** Lets events end a controller's pause. A wake-up during a run causes another run. */
export function wakeable(controller: Controller): Controller & { wake(): void } {
  let woken = new AbortController();
  return {
    name: controller.name,
    wake: () => woken.abort(),
    reconcile: async (signal) => {
      woken = new AbortController();
      const pauseMs = await controller.reconcile(signal);
      const until = AbortSignal.any([signal, woken.signal]);
      await sleep(Math.max(pauseMs - restMs, 0), until).catch(() => signal.throwIfAborted());
      return restMs;
    },
  };
}

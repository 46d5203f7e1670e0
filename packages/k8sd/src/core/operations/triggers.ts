import type { Controller } from "./controller.ts";

/** Calls `wake` after each change of something. @returns ends the calls */
export type Trigger = (wake: () => void) => () => void;

/** The pause of a controller whose triggers report every change. It covers a watch that is silent because its server hangs. */
export const resyncMs = 120_000;

/** Lets changes end the controller's pause. */
export function wokenBy(controller: Controller, ...triggers: readonly Trigger[]): Controller {
  return { ...controller, triggers: [...(controller.triggers ?? []), ...triggers] };
}

/** A trigger for events of this process. */
export function createTrigger(): { readonly trigger: Trigger; readonly fire: () => void } {
  const listeners = new Set<() => void>();
  return {
    trigger: (wake) => {
      listeners.add(wake);
      return () => listeners.delete(wake);
    },
    fire: () => {
      for (const wake of listeners) wake();
    },
  };
}

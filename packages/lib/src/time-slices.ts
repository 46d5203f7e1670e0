import { setImmediate } from "node:timers/promises";

const sliceMs = 8;

/** Long computations await it often. It lets other work run when the current slice of time is used up. */
export type Pause = () => Promise<void> | undefined;

export function timeSlices(): Pause {
  let endsAt = performance.now() + sliceMs;
  const next = (): void => {
    endsAt = performance.now() + sliceMs;
  };
  return () => (performance.now() < endsAt ? undefined : setImmediate().then(next));
}

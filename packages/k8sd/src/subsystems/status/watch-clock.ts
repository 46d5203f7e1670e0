import type { Liveness } from "../../core/mesh/member-table.ts";
import type { Notices } from "../../core/node/notices.ts";
import type { Controller } from "../../core/operations/controller.ts";

export interface ClockWatchDeps {
  readonly liveness: () => ReadonlyMap<string, Pick<Liveness, "state" | "skewMs">> | undefined;
  readonly notices: Pick<Notices, "set">;
}

/** Kubernetes refuses tokens of Pods from a clock that is further ahead. */
const toleratedMs = 60_000;
const periodMs = 15_000;
const condition = "ClockSynchronized";

/** Reports this machine's clock when it differs from those of most other nodes, in two checks because a message can be late. */
export function watchClock({ liveness, notices }: ClockWatchDeps): Controller {
  let differed = false;
  return {
    name: "watch-clock",
    reconcile: async () => {
      const alive = [...(liveness()?.values() ?? [])].filter(({ state }) => state === "alive");
      const skews = alive.flatMap(({ skewMs }) => skewMs ?? []).sort((a, b) => a - b);
      const behind = skews.filter((skewMs) => skewMs > toleratedMs);
      const ahead = skews.filter((skewMs) => skewMs < -toleratedMs);
      const most = behind.length > ahead.length ? behind : ahead;
      const differs = 2 * most.length > skews.length;
      const seconds = Math.round(Math.abs(most[most.length >> 1] ?? 0) / 1000);
      const message = `the clock of this machine is ${seconds} s ${most === behind ? "behind" : "ahead of"} those of the other nodes, so Kubernetes may refuse tokens of Pods. Set the clock, and let it follow a time server`;
      notices.set(condition, differs && differed ? { reason: "ClockDiffers", message, harmless: true } : undefined);
      differed = differs;
      return periodMs;
    },
  };
}

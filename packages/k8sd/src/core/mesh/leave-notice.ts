import type { DetectorOptions } from "./detector-options.ts";
import { sample } from "./random-sample.ts";
import type { Timers } from "./timers.ts";
import type { NodeId, Random } from "./types.ts";

export interface LeaveNoticeDeps {
  readonly timers: Timers;
  readonly random: Random;
  live(): readonly NodeId[];
  /** Sends a probe that contains the notice. */
  notify(id: NodeId): void;
  done(): void;
}

/** Announces that this node leaves until enough nodes have confirmed, or until the deadline. */
export interface LeaveNotice {
  start(): void;
  confirm(from: NodeId): void;
}

export function createLeaveNotice(options: DetectorOptions, deps: LeaveNoticeDeps): LeaveNotice {
  const confirmed = new Set<NodeId>();
  const enough = Math.min(options.indirectProbes, deps.live().length);
  let finished = false;

  function finish(): void {
    if (finished) return;
    finished = true;
    deps.done();
  }

  function notifySome(): void {
    if (finished) return;
    const others = deps.live().filter((id) => !confirmed.has(id));
    for (const id of sample(others, options.indirectProbes, deps.random)) deps.notify(id);
    deps.timers.after(options.directTimeoutMs, notifySome);
  }

  function check(): void {
    if (confirmed.size >= enough) finish();
  }

  return {
    start: () => {
      deps.timers.after(options.leaveDeadlineMs, finish);
      notifySome();
      check();
    },
    confirm: (from) => {
      confirmed.add(from);
      check();
    },
  };
}

import { setTimeout as sleep } from "node:timers/promises";
import type { Host } from "../hosts/types.ts";

/** What processes used in a period. Children that ended count for their parent. */
export interface Usage {
  /** Percent of a core. */
  readonly cpu: number;
  readonly gigabytesADay: number;
  /** At the end; shared pages count in proportion. */
  readonly anonymousMiB: number;
}

export interface Footprint {
  /** @param unit part of the name of a control group; default: the whole host */
  of(unit?: string): Usage;
  readonly startsAMinute: number;
}

interface Counters {
  readonly group: string;
  readonly ticks: number;
  readonly written: number;
  readonly anonymousKiB: number;
}

const ticksPerSecond = 100;

export async function measureFootprint(host: Host, seconds: number): Promise<Footprint> {
  const before = await sample(host);
  await sleep(seconds * 1000);
  const after = await sample(host);
  const elapsed = (after.at - before.at) / 1000;
  return {
    // The second sample is a process too.
    startsAMinute: ((after.lastPid - before.lastPid - 1) / elapsed) * 60,
    of: (unit = "") => {
      const own = [...after.processes].filter(([, { group }]) => group.includes(unit));
      const growth = (field: "ticks" | "written"): number =>
        own.reduce((sum, [pid, now]) => sum + now[field] - (before.processes.get(pid)?.[field] ?? 0), 0) / elapsed;
      return {
        cpu: (growth("ticks") / ticksPerSecond) * 100,
        gigabytesADay: (growth("written") * 86_400) / 1e9,
        anonymousMiB: own.reduce((sum, [, { anonymousKiB }]) => sum + anonymousKiB, 0) / 1024,
      };
    },
  };
}

async function sample(host: Host) {
  const script = "cd /proc; exec grep -sH '' loadavg [0-9]*/stat [0-9]*/io [0-9]*/cgroup [0-9]*/smaps_rollup";
  const { stdout } = await host.tryRun(["sh", "-c", script]);
  const at = performance.now();
  const lastPid = Number(/^loadavg:.* (\d+)$/m.exec(stdout)?.[1]);
  const byProcess = Map.groupBy(stdout.split("\n"), (line) => Number.parseInt(line, 10));
  const processes = new Map<number, Counters>();
  for (const [pid, lines] of byProcess) {
    const text = lines.join("\n");
    const fields = /\/stat:.*\) (.*)/.exec(text)?.[1]?.split(" ");
    if (fields === undefined || pid === lastPid) continue;
    processes.set(pid, {
      group: lines.filter((line) => line.includes("/cgroup:")).join(),
      ticks: fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0),
      written: Number(/:write_bytes: (\d+)/.exec(text)?.[1] ?? 0),
      anonymousKiB: Number(/:Pss_Anon: +(\d+)/.exec(text)?.[1] ?? 0),
    });
  }
  return { at, lastPid, processes };
}

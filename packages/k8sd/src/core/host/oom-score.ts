import { readFileSync, writeFileSync } from "node:fs";

/** A child inherits k8sd's protection from the OOM killer. Without it, the kernel kills a runaway child before any component. */
export function dropOomProtection(pid: number | undefined): void {
  if (pid === undefined) return;
  const file = `/proc/${pid}/oom_score_adj`;
  try {
    if (Number(readFileSync(file, "utf8")) < 0) writeFileSync(file, "0");
  } catch {
    // The child has already exited.
  }
}

/** The same as a shell command, for a child that may protect itself again. */
export const dropOwnOomProtection =
  '{ read -r score </proc/self/oom_score_adj && [ "$score" -lt 0 ] && echo 0 >/proc/self/oom_score_adj; } 2>/dev/null';

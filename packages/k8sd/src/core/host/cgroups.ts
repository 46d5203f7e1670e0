import { existsSync, statfsSync } from "node:fs";
import { join } from "node:path";

/** CGROUP2_SUPER_MAGIC of linux/magic.h. */
const cgroup2Magic = 0x63677270;

/** The machine's cgroup version; "hybrid" has v1 controllers beside an empty v2 hierarchy. */
export function detectCgroups(mount: string): "v1" | "v2" | "hybrid" {
  if (!existsSync(mount)) return "v2";
  if (statfsSync(mount).type === cgroup2Magic) return "v2";
  return existsSync(join(mount, "unified/cgroup.controllers")) ? "hybrid" : "v1";
}

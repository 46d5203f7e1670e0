import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";

const unit = join(import.meta.dirname, "../../../../../../../snap/systemd/k8sd.service");

test.each([
  ["forbids core dumps, which would contain the cluster's keys", "LimitCORE=0"],
  [
    "waits for disks that are mounted at its directories",
    "RequiresMountsFor=/snap/k8s/current /var/snap/k8s/common /var/snap/k8s/common/var/lib/k8sd/state",
  ],
])("k8sd's own unit %s", async (_what, line) => {
  expect((await readFile(unit, "utf8")).split("\n")).toContain(line);
});

import { expect, onTestFinished, test } from "vitest";
import { k8s } from "../../expect-node.ts";
import { sharedCluster } from "../shared-cluster.ts";
import { readRbdSettings, runCeph, startCeph } from "./ceph-host.ts";

test("connect-external-ceph creates the pool, and a StorageClass whose key the monitor accepts", async () => {
  const { founder } = sharedCluster();
  await startCeph(founder, "monitor");
  onTestFinished(async () => void (await founder.run("pkill", "-x", "ceph-mon")));

  const { exitCode, stdout, stderr } = await k8s(founder, ["connect-external-ceph", "--timeout", "4m"]);
  expect([exitCode, stdout], stderr).toEqual([0, expect.stringContaining("Created the StorageClass ceph-rbd for")]);

  const { monitors, user, key, pool } = await readRbdSettings(founder);
  await founder.writeFile("/root/ceph.key", key, 0o600);
  const asDriver = ["-c", "/dev/null", "-m", monitors.join(","), "--id", user, "--keyfile", "/root/ceph.key"];
  expect(await runCeph(founder, "ceph", ...asDriver, "osd", "pool", "ls")).toBe(`${pool}\n`);
});

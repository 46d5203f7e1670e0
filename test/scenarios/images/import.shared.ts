import { expect, test } from "vitest";
import { k8s } from "../../expect-node.ts";
import { sharedCluster } from "../shared-cluster.ts";
import { archiveOf, imageOf, runs } from "./archives.ts";

test("a worker runs an image that was imported on the control plane", async () => {
  const { founder } = sharedCluster();
  const { exitCode, stdout, stderr } = await k8s(founder, ["images", "import", await archiveOf(founder, "1")]);
  expect([exitCode, stdout], stderr).toEqual([0, `${imageOf("1")}\n`]);
  expect(stderr).toContain("Nodes: 2 imported");
  await runs(founder, "imported", imageOf("1"), "w1");
});

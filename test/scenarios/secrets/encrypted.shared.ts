import { expect, test } from "vitest";
import { sharedCluster } from "../shared-cluster.ts";
import { createCanary, expectEncrypted, filesWith } from "./canary.ts";

test("a new cluster stores Secrets encrypted, and workers do not get the key", async () => {
  const { founder, worker } = sharedCluster();
  await createCanary(founder, "canary");
  const key = await expectEncrypted(founder, "canary");
  expect(await filesWith(founder, "/registry/secrets/default/canary")).not.toBe("");
  const search = ["grep", "-rlsF", "-D", "skip", key, "/var/snap/k8s/common/var/lib/k8sd"] as const;
  expect((await founder.tryRun(search)).stdout).toContain("encryption-config.yaml");
  expect((await worker.tryRun(search)).stdout).toBe("");
});

import { expect, test } from "vitest";
import { expectAgreement } from "../../expect-agreement.ts";
import { k8s, kubectl } from "../../expect-node.ts";
import { sharedCluster } from "../shared-cluster.ts";
import { fieldOf, startPod } from "./join/pods.ts";

test("a worker that joined is a ready Node with a role and a Pod range", async () => {
  const { founder, worker } = sharedCluster();
  await kubectl(founder, "wait", "node/w1", "--for=condition=Ready", "--timeout=120s");
  await expect.poll(() => fieldOf(founder, "node", "w1", ".spec.podCIDR")).toBe("10.1.1.0/24");
  const labels = JSON.parse(await fieldOf(founder, "node", "w1", ".metadata.labels")) as Record<string, string>;
  expect(labels).toMatchObject({ "node-role.kubernetes.io/worker": "", "k8sd.io/role": "worker" });
  expect(labels).not.toHaveProperty(["node-role.kubernetes.io/control-plane"]);
  const status = await k8s(worker, ["local-node-status", "--output-format", "json"]);
  expect(JSON.parse(status.stdout)).toEqual({ name: "w1", address: worker.address, "cluster-role": "worker" });
  await expectAgreement([founder, worker]);
});

test("kubectl logs and exec reach a Pod on a worker", async () => {
  const { founder } = sharedCluster();
  await startPod(founder, "talker", "w1", "sh", "-c", "echo said; exec sleep 3600");
  expect(await kubectl(founder, "exec", "talker", "--", "hostname")).toBe("talker\n");
  await expect.poll(() => kubectl(founder, "logs", "talker")).toBe("said\n");
});

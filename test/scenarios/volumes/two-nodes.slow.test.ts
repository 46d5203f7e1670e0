import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { createFaultPoints, faultEnvironment } from "../../faults/points.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { shareCluster, sharedCluster } from "../shared-cluster.ts";
import { objects } from "./workload.ts";

describe.skipIf(hostsUnavailable() !== undefined)("volumes without any image of a feature", async () => {
  const stack = new AsyncDisposableStack();
  beforeAll(async () => {
    const staged = await stagedForTests({});
    const network = stack.use(await createNodeNetwork(staged));
    const founder = stack.use(await createNode({ staged, network, name: "n1", env: faultEnvironment }));
    const worker = stack.use(await createNode({ staged, network, name: "w1" }));
    const features = "network: { enabled: true }, local-storage: { enabled: true }, metrics-server: { enabled: false }";
    await bootstrap(founder, `cluster-config: { ${features} }`);
    await joins(worker, "w1", await joinToken(founder, "--worker"));
    for (const host of [founder, worker]) await becomesReady(host);
    shareCluster({ founder, worker, client: worker });
  });
  afterAll(() => stack.disposeAsync());

  await import("./volumes.shared.ts");

  const inPod = (script: string) => kubectl(sharedCluster().founder, "exec", "sized-0", "--", "sh", "-ec", script);
  const checksum = () => inPod("md5sum /data/file").catch(String);
  const nodeOfPod = () => kubectl(sharedCluster().founder, "get", "pod/sized-0", "-o", "jsonpath={.spec.nodeName}");
  const volumes = async () => (await k8s(sharedCluster().founder, ["volumes"])).stdout;
  let written: string;

  test("a Pod writes a file", async () => {
    const { founder } = sharedCluster();
    await founder.writeFile("/root/sized.json", JSON.stringify({ apiVersion: "v1", kind: "List", items: objects }));
    await kubectl(founder, "apply", "-f", "/root/sized.json");
    await kubectl(founder, "rollout", "status", "statefulset/sized", "--timeout=90s");
    await inPod("dd if=/dev/urandom of=/data/file bs=1M count=20 conv=fsync");
    written = await inPod("md5sum /data/file");
  });

  test.each([0, 1, 2, 3, 4, 5, 6])("a move converges when k8sd is killed in step %i", async (step) => {
    const { founder } = sharedCluster();
    const points = createFaultPoints(founder);
    const from = await nodeOfPod();
    const to = from === "n1" ? "w1" : "n1";
    await points.hold(step, "in-run");
    const moving = k8s(founder, ["volumes", "move", "sized", "--to", to]);
    await points.reached(step, "in-run");
    await founder.run("systemctl", "kill", "--signal=KILL", "k8sd");
    await points.clear();
    await moving;
    const end = step > 4 ? to : from;
    await expect.poll(volumes, { timeout: 90_000 }).toMatch(new RegExp(`^claim.*\\ndefault/sized +${end} .*bound\\n$`));
    await expect.poll(checksum, { timeout: 90_000 }).toBe(written);
    expect(await nodeOfPod()).toBe(end);
  });

  test("a volume is mounted after a power cut while k8sd stays down", async () => {
    const { founder, worker } = sharedCluster();
    expect((await k8s(founder, ["volumes", "move", "sized", "--to", "w1"])).exitCode).toBe(0);
    await worker.run("systemctl", "disable", "k8sd");
    await worker.cutPower();
    await worker.boot();
    await expect.poll(checksum, { timeout: 120_000 }).toBe(written);
    await worker.run("systemctl", "enable", "--now", "k8sd");
    await becomesReady(worker);
  });

  test("remove-node --move-volumes keeps the data", async () => {
    const removed = await k8s(sharedCluster().founder, ["remove-node", "w1", "--move-volumes"]);
    expect(removed.exitCode, removed.stderr).toBe(0);
    expect([await nodeOfPod(), await checksum()]).toEqual(["n1", written]);
  });
});

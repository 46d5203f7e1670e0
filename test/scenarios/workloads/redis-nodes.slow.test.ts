import { expect, test } from "vitest";
import { stringify } from "yaml";
import { becomesReady, bootstrap, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { deployRedis } from "./redis-group.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const config = stringify({
  "cluster-config": { network: { enabled: true }, dns: { enabled: true }, "local-storage": { enabled: true } },
});

test.skipIf(reason !== undefined)("Redis elects another master when the node of the master fails", async () => {
  const staged = await stagedForTests({ images: ["coredns", "local-path-provisioner", "busybox"] });
  await using network = await createNodeNetwork(staged);
  await using stack = new AsyncDisposableStack();
  const create = async (name: string) => stack.use(await createNode({ staged, network, name }));
  const [founder, ...workers] = [await create("n1"), await create("w1"), await create("w2")];
  await bootstrap(founder, config);
  for (const worker of workers) await joins(worker, worker.name, await joinToken(founder, worker.name, "--worker"));
  await becomesReady(founder);
  const redis = await deployRedis(founder);

  const nodeOf = (pod: string) => kubectl(founder, "get", "pod", pod, "-o", "jsonpath={.spec.nodeName}");
  const nodes = await Promise.all(["redis-0", "redis-1", "redis-2"].map(nodeOf));
  expect(nodes.toSorted()).toEqual(["n1", "w1", "w2"]);

  // The writer is on the control plane, which has to go on.
  let master = await redis.settled();
  if ((await nodeOf(master)) === "n1") await kubectl(founder, "delete", "pod", master);
  master = await redis.settled();
  const node = await nodeOf(master);
  const worker = workers.find(({ name }) => name === node);
  if (worker === undefined) throw new Error(`${master} is on ${node}`);
  await redis.survives("node of the master without power", async () => {
    await worker.cutPower();
    await redis.takesWrites();
    await worker.boot();
  });
  expect(await redis.settled()).not.toBe(master);
});

import { expect, test } from "vitest";
import { kubectl } from "../../expect-node.ts";
import { fetches, fieldOf, startPod } from "../membership/join/pods.ts";
import { sharedCluster } from "../shared-cluster.ts";

test("connects the Pods of two nodes, directly and through a Service", async () => {
  const { founder } = sharedCluster();
  const pods = { shop: "w1", neighbour: "w1", remote: "n1" };
  await Promise.all(Object.entries(pods).map(([name, node]) => startPod(founder, name, node)));
  await kubectl(founder, "expose", "pod", "shop", "--port=80");
  const pod = await fieldOf(founder, "pod", "shop", ".status.podIP");
  const service = await fieldOf(founder, "service", "shop", ".spec.clusterIP");
  expect(pod).toMatch(/^10\.1\.1\./);
  for (const from of ["remote", "neighbour"]) {
    for (const address of [pod, service]) await fetches(founder, from, address, "shop");
  }
});

test("masquerades connections of Pods to other destinations than Pods", async () => {
  const { founder, worker } = sharedCluster();
  await Promise.all([startPod(founder, "near", "n1"), startPod(founder, "far", "w1")]);
  const far = await fieldOf(founder, "pod", "far", ".status.podIP");
  /** The address of the worker's Pod as the other side sees it. */
  const seenFrom = async (address: string, port: number): Promise<string | undefined> => {
    await kubectl(founder, "exec", "far", "--", "sh", "-c", `echo | nc -w 5 ${address} ${port}`);
    const { stdout } = await worker.run("conntrack", "-L", "--orig-src", far, "--orig-dst", address);
    return /src=.* src=\S+ dst=(\S+)/.exec(stdout)?.[1];
  };
  const near = await fieldOf(founder, "pod", "near", ".status.podIP");
  await expect.poll(() => seenFrom(near, 80)).toBe(far);
  await expect.poll(() => seenFrom(founder.address, 6400)).toBe(worker.address);
});

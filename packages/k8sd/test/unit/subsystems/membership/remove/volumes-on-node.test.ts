import { expect, test } from "vitest";
import type { KubeClient } from "../../../../../src/core/kube/kube-client.ts";
import { volumesOnNode } from "../../../../../src/subsystems/membership/remove/volumes-on-node.ts";

const affinity = (...terms: object[]) => ({ required: { nodeSelectorTerms: terms } });
const onHosts = (...values: string[]) => ({
  matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values }],
});
const volume = (name: string, nodeAffinity?: object, claim = true) => ({
  metadata: { name },
  spec: { ...(claim ? { claimRef: { namespace: "shop", name } } : {}), nodeAffinity },
});

test("volumesOnNode returns the claims of volumes that no other node can use", async () => {
  const items = [
    volume("second", affinity(onHosts("n2"))),
    volume("first", affinity({ matchFields: [{ key: "metadata.name", operator: "In", values: ["n2"] }] })),
    volume("unclaimed", affinity(onHosts("n2")), false),
    volume("elsewhere", affinity(onHosts("n1"))),
    volume("on-both", affinity(onHosts("n1", "n2"))),
    volume("moves", affinity(onHosts("n1"), onHosts("n2"))),
    volume("in-the-network"),
  ];
  const kube = { list: async () => ({ items, resourceVersion: "1" }) } as unknown as Pick<KubeClient, "list">;
  expect(await volumesOnNode(kube, "n2", AbortSignal.timeout(1_000))).toEqual([
    "shop/first",
    "shop/second",
    "unclaimed",
  ]);
});

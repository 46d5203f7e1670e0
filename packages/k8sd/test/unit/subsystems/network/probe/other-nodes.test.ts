import { AppError } from "@k8sd/lib/app-error.ts";
import { expect, test } from "vitest";
import type { KubeClient } from "../../../../../src/core/kube/kube-client.ts";
import type { KnownMember } from "../../../../../src/core/peers/roster.ts";
import { createOtherPodProbes } from "../../../../../src/subsystems/network/probe/other-nodes.ts";

const signal = AbortSignal.timeout(5_000);

test("probes of other nodes are asked in turn, those without an answer first, and only of nodes that are ready", async () => {
  const addresses = new Map([1, 2, 3, 4, 5, 6].map((number) => [`n${number}`, `10.1.${number}.2`]));
  const unready = new Set<string>();
  const reads: string[] = [];
  const get = async (_: unknown, { name }: { name: string }) => {
    reads.push(name);
    const probe = addresses.get(name);
    if (probe === undefined) throw new AppError("not-found", "no such node");
    const status = unready.has(name) ? "Unknown" : "True";
    return {
      metadata: { annotations: { "k8sd.io/pod-probe": probe } },
      status: { conditions: [{ type: "Ready", status }] },
    };
  };
  const members = ["n1", "n2", "n3", "n4", "n5", "n6", "old"].map((id) => ({
    id,
    name: id,
    state: "active",
    podCidrs: [`10.1.${id.slice(1)}.0/24`, "fd01::200/120"],
  }));
  const others = createOtherPodProbes("n1", {
    members: () => members as unknown as KnownMember[],
    isAlive: (id) => id !== "n6",
    kube: async () => ({ get, [Symbol.dispose]: () => {} }) as unknown as KubeClient,
  });
  const names = async (first: readonly string[] = []) => (await others.next(first, signal)).map(({ node }) => node);

  expect(await names()).toEqual(["n2", "n3", "n4"]);
  // "old" runs a version without a probe.
  expect(await names()).toEqual(["n5"]);
  reads.length = 0;
  expect(await names()).toEqual(["n2", "n3", "n4"]);
  expect(reads).toEqual([]);
  expect(await names(["n4"])).toEqual(["n4"]);
  expect(await names(["n4"])).toEqual(["n4", "n2", "n3", "n5"]);

  addresses.set("n2", "10.1.2.9");
  unready.add("n3");
  expect(await others.again(["n2", "n3", "n6"], signal)).toEqual([{ node: "n2", addresses: ["10.1.2.9"] }]);

  // A kubelet can write any text there.
  addresses.set("n2", "db.example,10.0.0.1,10.1.4.2,10.1.2.7,10.1.2.8,fd01::0202,fd01::203");
  addresses.set("n4", "db.example");
  expect(await others.again(["n2", "n4"], signal)).toEqual([{ node: "n2", addresses: ["10.1.2.7", "fd01::202"] }]);
});

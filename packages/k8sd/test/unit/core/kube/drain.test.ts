import { AppError } from "@k8sd/lib/app-error.ts";
import { expect, test } from "vitest";
import { drain } from "../../../../src/core/kube/drain.ts";
import type { KubeClient } from "../../../../src/core/kube/kube-client.ts";
import type { Pod } from "../../../../src/core/kube/resources.ts";

/** Drains a node. Each query returns the next list of Pods; the last one is repeated. */
async function drainOf(lists: Pod[][], timeoutMs = 20_000, readyFor = Number.POSITIVE_INFINITY) {
  const evicted: string[] = [];
  let asked = 0;
  const kube = {
    get: async () => ({ status: { conditions: [{ type: "Ready", status: asked < readyFor ? "True" : "Unknown" }] } }),
    patch: async () => {},
    list: async () => ({ items: lists[Math.min(asked++, lists.length - 1)] }),
    evict: async ({ name }: { name: string }) => {
      if (name === "guarded") throw new AppError("forbidden", "a webhook refuses it");
      evicted.push(name);
    },
  } as unknown as KubeClient;
  const signal = AbortSignal.timeout(240_000);
  const left = await drain(kube, { name: "w1", signal, timeoutMs, progress: () => {} });
  return { left, evicted, asked };
}

const pod = (name: string, phase: "Pending" | "Running" | "Succeeded" | "Failed", more: Pod["metadata"] = {}): Pod => ({
  metadata: { name, uid: name, namespace: "default", ...more },
  status: { phase },
});

test("a drain waits until kubelet has deleted the Pods, not only until their containers have exited", async () => {
  const ending = { deletionTimestamp: "2026-01-01T00:00:00Z" };
  const seen = await drainOf([[pod("web", "Running")], [pod("web", "Succeeded", ending)], []]);
  expect(seen).toMatchObject({ left: [], asked: 3 });
});

test("a drain ignores finished Pods and Pods that belong to the node", async () => {
  const ofTheNode = { ownerReferences: [{ kind: "DaemonSet", name: "proxy", apiVersion: "apps/v1", uid: "1" }] };
  const pods = [pod("job", "Succeeded"), pod("lost", "Failed"), pod("proxy", "Running", ofTheNode)];
  expect(await drainOf([pods])).toEqual({ left: [], evicted: [], asked: 1 });
});

test("a drain that takes too long names the remaining Pods", async () => {
  expect(await drainOf([[pod("stuck", "Running")]], 0)).toMatchObject({ left: ["stuck"] });
});

test("a drain ends when the node stops answering, because its Pods cannot be stopped", async () => {
  const ending = { deletionTimestamp: "2026-01-01T00:00:00Z" };
  const seen = await drainOf([[pod("web", "Running", ending)]], 20_000, 2);
  expect(seen).toMatchObject({ left: [], asked: 2 });
});

test("a drain does not wait for an ended Pod that only a finalizer keeps", async () => {
  const confirmed = { deletionTimestamp: "2026-01-01T00:00:00Z", deletionGracePeriodSeconds: 0 };
  const pods = [pod("kept", "Failed", confirmed), pod("forced", "Running", confirmed)];
  expect(await drainOf([pods], 0)).toMatchObject({ left: ["forced"] });
});

test("a drain tells why an eviction is refused", async () => {
  const { left } = await drainOf([[pod("slow", "Running"), pod("guarded", "Running")]], 2_500);
  expect(left).toEqual(["slow", "guarded (a webhook refuses it)"]);
});

test("a drain evicts critical Pods when the others have ended", async () => {
  const storage = { ...pod("storage", "Running"), spec: { containers: [], priority: 2_000_000_000 } };
  const { evicted } = await drainOf([[storage, pod("user", "Running")], [storage], []]);
  expect(evicted).toEqual(["user", "storage"]);
});

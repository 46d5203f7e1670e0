import { describe, expect, test } from "vitest";
import type { KubeClient } from "../../../../src/core/kube/kube-client.ts";
import type { Node } from "../../../../src/core/kube/resources.ts";
import { applyDisabledWorkloads } from "../../../../src/subsystems/agent-api/disabled-workloads.ts";

const signal = new AbortController().signal;
const own = { key: "own", effect: "NoSchedule" } as const;
const stopped = { key: "k8sd/workloads-disabled", effect: "NoExecute" } as const;

async function patchFor(spec: Node["spec"], disabled: boolean): Promise<object | undefined> {
  let sent: object | undefined;
  const kube = {
    get: async () => ({ metadata: { resourceVersion: "7" }, spec }),
    patch: async (_resource: unknown, _ref: unknown, patch: object) => {
      sent = patch;
      return {};
    },
  } as unknown as KubeClient;
  await applyDisabledWorkloads(kube, "n1", disabled, signal);
  return sent;
}

describe("disabled workloads", () => {
  test("are stopped, and none are started", async () => {
    expect(await patchFor({ taints: [own] }, true)).toEqual({
      metadata: { resourceVersion: "7" },
      spec: { taints: [own, stopped] },
    });
  });

  test("run again, unless somebody else has cordoned the node", async () => {
    const patch = await patchFor({ unschedulable: true, taints: [own, stopped] }, false);
    expect(patch).toMatchObject({ spec: { taints: [own] } });
    expect(patch).not.toHaveProperty("spec.unschedulable");
  });

  test("need no change twice", async () => {
    expect(await patchFor({ unschedulable: true, taints: [stopped] }, true)).toBeUndefined();
  });

  test("leave a node alone that somebody has cordoned", async () => {
    expect(await patchFor({ unschedulable: true }, false)).toBeUndefined();
  });
});

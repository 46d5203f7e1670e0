import type { UpgradeStatus } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { describe, expect, test } from "vitest";
import { openNodeDb } from "../../../../src/core/node-db/node-db.ts";
import type { AgentMethodName } from "../../../../src/subsystems/agent-api/methods.ts";
import { createAgentService } from "../../../../src/subsystems/agent-api/service.ts";
import { type AgentCluster, createAgentApiStore } from "../../../../src/subsystems/agent-api/store.ts";
import type { AgentUses } from "../../../../src/subsystems/agent-api/uses.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";
import { fakes, run } from "../../core/http/fixtures.ts";

/** The calls on a node that runs Kubernetes 1.36.3. */
function serviceOf(change: Partial<AgentUses>, wishes?: AgentCluster) {
  const store = createAgentApiStore(openNodeDb(":memory:"));
  if (wishes !== undefined) store.write("cluster", wishes);
  const patches: object[] = [];
  let asked = 0;
  const kube = {
    get: async () => ({ spec: {} }),
    patch: async (_resource: unknown, _ref: unknown, patch: object) => void patches.push(patch),
  };
  const apis = fakes();
  const upgrade = { status: async () => ({ phase: "none", nodes: [] }) };
  const service = createAgentService({
    uses: { operations: apis.operations, configuration: apis, status: apis, upgrade, ...change },
    store,
    identity: { read: () => ({ id: "n1", clusterId: "c1", node: aBootstrapInput({ kubernetes: true }) }) },
    versions: async () => {
      asked += 1;
      return { k8sd: "1.0.0", kubernetes: "1.36.3" };
    },
    connections: () => ({ kube: async () => kube }),
    audit: { record: () => {} },
    journal: { newest: () => ({ requestId: "bootstrap" }) },
    now: Date.now,
  } as unknown as Parameters<typeof createAgentService>[0]);
  const call = (name: AgentMethodName, body: object = {}) =>
    service.methods[name]({
      caller: { actor: "ann", source: "test" },
      requestId: "r",
      signal: new AbortController().signal,
      body: JSON.stringify(body),
    });
  return { call, patches, asked: () => asked };
}

describe("the agent API on a node with Kubernetes", () => {
  test("tells the version of the installed programs, and asks them once for many requests", async () => {
    const { call, asked } = serviceOf({});
    const version = "v1.36.3";
    expect(await call("GetCluster")).toMatchObject({ spec: { version }, status: { kubernetesVersion: version } });
    await call("GetCluster");
    expect(asked()).toBe(1);
  });

  test("knows the wishes of its own creation, and not those of one that failed", async () => {
    const wish = { disableWorkloads: true };
    const own = serviceOf({}, { request: "bootstrap", wish });
    expect(await own.call("GetCluster")).toMatchObject({ spec: { disableWorkloads: true } });
    const other = serviceOf({}, { request: "failed", wish });
    expect(await other.call("GetCluster")).toMatchObject({ spec: { disableWorkloads: false } });
  });

  test("stops the workloads at once", async () => {
    const { call, patches } = serviceOf({});
    const spec = { disableWorkloads: true };
    expect(await call("PatchCluster", { spec })).toMatchObject({ spec, status: { unschedulable: true } });
    expect(patches).toMatchObject([{ spec: { taints: [{ effect: "NoExecute" }] } }]);
  });

  test("names the changes that were made before one that failed", async () => {
    const refused = async () => Promise.reject(new AppError("conflict", "cannot refresh apiserver"));
    const { call } = serviceOf({ certificates: { run: refused } });
    const spec = { disableWorkloads: true, apiServer: { certSANs: ["a.example"] } };
    await expect(call("PatchCluster", { spec })).rejects.toThrow(
      "cannot refresh apiserver (already changed: spec.disableWorkloads)",
    );
  });

  test("upgrades to the release that waits on the machine, and to no other", async () => {
    let phase: UpgradeStatus["phase"] = "none";
    const upgrade = {
      plan: async () => ({ k8sd: "1.1.0", kubernetes: "1.37.0", nodes: [], problems: [] }),
      status: async () => ({ phase, nodes: [] }),
      apply: () => {
        phase = "running";
        return run([], { phase, nodes: [] });
      },
    };
    const { call } = serviceOf({ upgrade }, { request: "bootstrap", wish: { disableWorkloads: true } });
    await expect(call("UpgradeCluster", { spec: { version: "1.37.1" } })).rejects.toMatchObject({
      kind: "conflict",
      message: expect.stringContaining("the release that waits has v1.37.0"),
    });
    const upgrading = await call("UpgradeCluster", { spec: { version: "1.37.0" } });
    expect(upgrading).toMatchObject({ spec: { disableWorkloads: true }, status: { phase: "Upgrading" } });
    await expect(call("PatchCluster", { spec: { disableWorkloads: false } })).rejects.toMatchObject({
      kind: "conflict",
    });
    phase = "done";
    expect(await call("GetCluster")).toMatchObject({ spec: { disableWorkloads: true } });
  });
});

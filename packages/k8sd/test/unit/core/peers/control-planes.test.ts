import type { ClusterEpoch } from "@k8sd/api-types";
import { expect, test } from "vitest";
import { type ControlPlanePeersDeps, createControlPlanePeers } from "../../../../src/core/peers/control-planes.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";

const base = aBootstrapInput({ kubernetes: false });
const member = (name: string, address: string) => ({
  id: `id-${name}`,
  name,
  role: "control-plane",
  state: "active",
  addresses: [address],
  k8sdAddress: `${address}:6400`,
});

/** The peers of a node that has not heard the epochs of the others yet. */
function peersOf(spec: { epoch?: number; declined?: readonly string[] }): readonly string[] {
  const self = { id: base.nodeId, clusterId: "c", node: { ...base, ...spec } };
  const deps = {
    identity: { read: () => self },
    roster: { members: () => [member("n2", "192.0.2.2"), member("n3", "192.0.2.3")] },
    rejoining: () => false,
  } as unknown as ControlPlanePeersDeps;
  const own: ClusterEpoch = createControlPlanePeers(deps).epoch(self);
  expect(own.cluster.epoch).toBe(spec.epoch ?? 1);
  return createControlPlanePeers(deps).peers();
}

test("after a recovery, followed or declined, only control planes that confirmed their epoch are peers", () => {
  expect(peersOf({})).toEqual(["192.0.2.2", "192.0.2.3"]);
  expect(peersOf({ epoch: 2 })).toEqual([]);
  expect(peersOf({ declined: ["theirs"] })).toEqual([]);
});

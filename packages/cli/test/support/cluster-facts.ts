import type { ClusterStatus, MeshStatus } from "@k8sd/api-types";
import type { ClusterFacts, Fact } from "../../src/dashboard/facts.ts";
import { readyCluster } from "./statuses.ts";

export const now = Date.parse("2026-08-21T10:00:00Z");
export const hoursAgo = (hours: number): string => new Date(now - hours * 3_600_000).toISOString();

export const fact = <T>(value: T): Fact<T> => ({ value, at: now });

type Node = NonNullable<ClusterStatus["nodes"]>[number];

export const nodeNamed = (name: string, more: Partial<Node> = {}): Node => ({
  name,
  role: "control-plane",
  state: "active",
  address: "10.0.0.1:6400",
  liveness: "alive",
  ...more,
});

export function statusWith(more: Partial<ClusterStatus>): ClusterStatus {
  return { ...readyCluster, nodes: ["node-a", "node-b", "node-c"].map((name) => nodeNamed(name)), ...more };
}

export const noMesh: MeshStatus = { running: false, replica: { epoch: 1, revision: 1 }, peers: [] };

/** A healthy cluster. */
export function factsWith(more: Partial<ClusterFacts> = {}): ClusterFacts {
  return {
    now,
    node: "node-a",
    status: fact(statusWith({})),
    mesh: fact(noMesh),
    links: fact({ nodes: [] }),
    datastore: fact({ engine: "etcd", version: "3.6.8", endpoints: [], alarms: [], members: [] }),
    snapshots: fact({ last: hoursAgo(3) }),
    certificates: fact({ certificates: [], "certificate-authorities": [] }),
    operations: fact([]),
    versions: fact({ nodes: [{ name: "node-a", k8sd: "1.0.0", kubernetes: "1.36.3" }] }),
    upgrade: fact({ phase: "none", nodes: [] }),
    audit: fact([]),
    history: fact({
      times: [now / 1000],
      "commit-ms": [0.4],
      "api-ms": [3],
      memory: [0.5],
      disk: [0.25],
      "unreachable-nodes": [0],
    }),
    ...more,
  };
}

import type { ListedMember } from "@k8sd/datastore/client/datastore.ts";
import { describe, expect, test } from "vitest";
import type { Node } from "../../../../../src/core/kube/resources.ts";
import {
  type ClusterView,
  countSightings,
  dueOrphans,
  findOrphans,
  type Orphan,
} from "../../../../../src/subsystems/membership/remove/find-orphans.ts";

type Record = ClusterView["members"][number];

const record = (name: string, address: string, over: Partial<Record> = {}): Record => ({
  name,
  role: "control-plane",
  state: "active",
  addresses: [address],
  changedAt: Date.parse("2026-03-02T00:00:00Z"),
  ...over,
});

const etcdMember = (id: bigint, name: string, address: string): ListedMember => ({
  id,
  name,
  peerUrls: [`https://${address}:2380`],
  clientUrls: [],
  isLearner: name === "",
});

const node = (
  name: string,
  ready: "True" | "Unknown",
  labels: Node["metadata"] = { labels: { "k8sd.io/role": "worker" } },
): Node => ({
  metadata: { name, uid: `uid-${name}`, ...labels },
  status: { conditions: [{ type: "Ready", status: ready }] },
});

const names = (found: readonly Orphan[]) => found.map(({ name }) => name);
const inEtcd = (members: readonly Record[], ...etcd: ListedMember[]) =>
  names(findOrphans({ members, etcd: { peerPort: 2380, members: etcd, self: 1n } }).orphans);
const inKubernetes = (members: readonly Record[], ...nodes: Node[]) => findOrphans({ members, nodes });

describe("findOrphans for etcd members", () => {
  const n1 = record("n1", "10.0.0.1");
  const self = etcdMember(1n, "n1", "10.0.0.1");

  test("keeps the member at the address of a control plane in any state but removed", () => {
    for (const state of ["reserved", "joining", "active", "leaving"] as const) {
      expect(inEtcd([n1, record("n2", "10.0.0.2", { state })], self, etcdMember(2n, "", "10.0.0.2"))).toEqual([]);
    }
  });

  test("returns members of removed nodes, of workers and of unknown nodes", () => {
    const gone = [record("n2", "10.0.0.2", { state: "removed" }), record("n3", "10.0.0.3", { role: "worker" })];
    const etcd = [etcdMember(2n, "n2", "10.0.0.2"), etcdMember(3n, "n3", "10.0.0.3"), etcdMember(4n, "", "10.0.0.4")];
    expect(inEtcd([n1, ...gone], self, ...etcd)).toEqual(["n2", "n3", "https://10.0.0.4:2380"]);
  });

  test("keeps the member with a control plane's name while its address changes in etcd or the ledger", () => {
    expect(inEtcd([n1, record("n2", "10.0.0.2")], self, etcdMember(2n, "n2", "10.0.0.22"))).toEqual([]);
    expect(inEtcd([n1, record("n2", "10.0.0.22")], self, etcdMember(2n, "n2", "10.0.0.2"))).toEqual([]);
  });

  test("returns the member of an earlier node with the same name", () => {
    const [old, now] = [etcdMember(2n, "n2", "10.0.0.2"), etcdMember(3n, "n2", "10.0.0.22")];
    const orphans = findOrphans({
      members: [n1, record("n2", "10.0.0.22")],
      etcd: { peerPort: 2380, members: [self, old, now], self: 1n },
    }).orphans;
    expect(orphans).toEqual([{ kind: "etcd-member", id: "2", name: "n2" }]);
  });

  test("never returns this node's own member, and compares IPv6 addresses", () => {
    expect(inEtcd([], self)).toEqual([]);
    expect(inEtcd([n1, record("n2", "fd00::2")], self, etcdMember(2n, "", "[fd00::2]"))).toEqual([]);
  });
});

describe("findOrphans for Kubernetes Nodes", () => {
  test("returns the Node of a removed member and keeps that of a joining one", () => {
    const members = [record("w1", "10.0.0.5", { state: "joining" }), record("w2", "10.0.0.6", { state: "removed" })];
    const found = inKubernetes(members, node("w1", "Unknown"), node("w2", "Unknown"));
    expect(found).toEqual({ orphans: [{ kind: "node", id: "uid-w2", name: "w2" }], spared: [] });
  });

  test("makes the Node of a removed member due at once, also when a snapshot shows it as ready", () => {
    const removed = record("n2", "10.0.0.2", { state: "removed" });
    const created = (creationTimestamp: string) =>
      node("n2", "True", { labels: { "k8sd.io/role": "control-plane" }, creationTimestamp });
    const due = (members: readonly Record[], found: Node) =>
      names(dueOrphans(countSightings(new Map(), inKubernetes(members, found).orphans, 0), 0));
    expect(due([removed], created("2026-03-01T00:00:00Z"))).toEqual(["n2"]);
    expect(due([removed], created("2026-03-03T00:00:00Z"))).toEqual([]);
    expect(due([removed, record("n2", "10.0.0.3")], created("2026-03-01T00:00:00Z"))).toEqual([]);
  });

  test("spares and reports Nodes that k8sd did not create", () => {
    const found = inKubernetes(
      [],
      node("virtual", "Unknown", { labels: { type: "virtual-kubelet" } }),
      node("bare", "True", {}),
    );
    expect(found.orphans).toEqual([]);
    expect(found.spared).toEqual([
      { name: "virtual", reason: "foreign" },
      { name: "bare", reason: "foreign" },
    ]);
  });

  test("spares and reports a Node whose kubelet is ready", () => {
    expect(inKubernetes([], node("w9", "True"))).toEqual({ orphans: [], spared: [{ name: "w9", reason: "alive" }] });
  });
});

describe("dueOrphans", () => {
  const orphan: Orphan = { kind: "node", id: "uid", name: "w1" };

  test("returns an orphan after three rounds and 30 seconds", () => {
    let seen = countSightings(new Map(), [orphan], 0);
    expect(dueOrphans(seen, 60_000)).toEqual([]);
    seen = countSightings(seen, [orphan], 1);
    seen = countSightings(seen, [orphan], 2);
    expect(dueOrphans(seen, 29_999)).toEqual([]);
    expect(dueOrphans(seen, 30_000)).toEqual([orphan]);
  });

  test("counts from the start for an orphan that had a member in between or was created again", () => {
    let seen = countSightings(new Map(), [orphan], 0);
    seen = countSightings(countSightings(seen, [orphan], 1), [], 2);
    seen = countSightings(
      countSightings(countSightings(seen, [orphan], 40_000), [orphan], 40_001),
      [{ ...orphan, id: "new" }],
      80_000,
    );
    expect(dueOrphans(seen, 80_000)).toEqual([]);
  });
});

import type { ClusterStatus, FeatureStatus } from "@k8sd/api-types";
import { describe, expect, test } from "vitest";
import { clusterStatusOutput } from "../../../src/format/cluster-status.ts";
import { render } from "../../../src/format/output.ts";

const unknown: FeatureStatus = { enabled: false, message: "", version: "", "updated-at": "0001-01-01T00:00:00Z" };

function feature(message: string, enabled = true): FeatureStatus {
  return { enabled, message, version: "1.2.3", "updated-at": "2026-08-21T10:00:00Z" };
}

function aStatus(changes: Partial<ClusterStatus> = {}): ClusterStatus {
  return {
    ready: true,
    members: [
      { name: "a", address: "10.0.0.1:6400", "cluster-role": "control-plane", "datastore-role": "voter" },
      { name: "b", address: "10.0.0.2:6400", "cluster-role": "control-plane", "datastore-role": "voter" },
    ],
    config: { dns: { enabled: true } },
    datastore: { type: "etcd" },
    network: feature("enabled"),
    dns: feature("enabled at 10.152.183.20"),
    ingress: feature("", false),
    "load-balancer": unknown,
    "local-storage": feature("enabled at /var/snap/k8s/common/rawfile-storage"),
    gateway: feature(""),
    "metrics-server": feature("enabled"),
    ...changes,
  };
}

const plainOf = (status: ClusterStatus) => render(clusterStatusOutput(status), "plain");
const notesOf = (status: ClusterStatus) => clusterStatusOutput(status).notes?.();

describe("plain status", () => {
  test("is ten aligned lines, the last label without a colon", async () => {
    expect(await plainOf(aStatus())).toBe(
      [
        "cluster status:           ready",
        "control plane nodes:      10.0.0.1:6400 (voter), 10.0.0.2:6400 (voter)",
        "high availability:        no",
        "datastore:                etcd",
        "network:                  enabled",
        "dns:                      enabled at 10.152.183.20",
        "ingress:                  disabled",
        "load-balancer:            disabled",
        "local-storage:            enabled at /var/snap/k8s/common/rawfile-storage",
        "gateway                   enabled",
        "",
      ].join("\n"),
    );
  });

  test("prints none or disabled for missing parts", async () => {
    const { ready: _ready, members: _members, ...rest } = aStatus({ datastore: {} });
    const [status, nodes, , datastore] = (await plainOf(rest)).split("\n");
    expect([status, nodes, datastore]).toEqual([
      "cluster status:           not ready",
      "control plane nodes:      none",
      "datastore:                disabled",
    ]);
  });

  test.each([
    [["voter", "voter", "spare"], "no"],
    [["voter", "voter", "voter"], "yes"],
  ] as const)("with the roles %j, high availability is %s", async (roles, answer) => {
    const members = roles.map((role) => ({ address: "10.0.0.1:6400", "datastore-role": role }));
    expect(await plainOf(aStatus({ members }))).toContain(`high availability:        ${answer}\n`);
  });

  const conditions = [
    { name: "apiserver", ok: true, reason: "Answers", message: "", "observed-at": "2026-08-21T10:00:00Z" },
    { name: "node", ok: false, reason: "NotReady", message: "no Node is Ready", "observed-at": "2026-08-21T10:00:00Z" },
    { name: "dns", ok: false, reason: "NoAddress", message: "", "observed-at": "2026-08-21T10:00:00Z" },
  ];

  test("leaves the failed conditions to stderr", async () => {
    const { ready: _ready, ...rest } = aStatus({ conditions });
    expect((await plainOf(rest)).split("\n")).toHaveLength(11);
    expect(notesOf(rest)).toBe("\nnot ready because:\n  node: no Node is Ready\n  dns: NoAddress\n");
  });

  test("does not give a note as a reason why the cluster is not ready", () => {
    const withNote = conditions.map((each) => (each.name === "node" ? { ...each, harmless: true as const } : each));
    const { ready: _ready, ...rest } = aStatus({ conditions: withNote });
    expect(notesOf(rest)).toBe("\nnot ready because:\n  dns: NoAddress\n\nnotes:\n  node: no Node is Ready\n");
  });

  test("lists the nodes with role, state and last contact only if requested", async () => {
    const nodes = [
      { name: "n1", role: "control-plane", state: "active", address: "10.0.0.1:6400", liveness: "alive" },
      { name: "w1", role: "worker", state: "joining", address: "10.0.0.9", "last-contact": "2026-08-21T10:00:09.456Z" },
    ] as const;
    const status = aStatus({ nodes: [...nodes], "heard-at": "2026-08-21T10:00:11.120Z" });
    const full = await render(clusterStatusOutput(status, { nodes: true }), "plain");
    expect(full.split("\n").slice(10)).toEqual([
      "",
      "NAME   ROLE            ADDRESS         STATE     LAST CONTACT",
      "n1     control-plane   10.0.0.1:6400   alive",
      "w1     worker          10.0.0.9        joining   2026-08-21T10:00:09Z",
      "as of 2026-08-21T10:00:11Z",
      "",
    ]);
    expect(await plainOf(status)).toBe(await plainOf(aStatus()));
  });

  test("names the nodes that do not answer on stderr", () => {
    const node = { role: "worker", state: "active", address: "10.0.0.9" } as const;
    const nodes = [
      { ...node, name: "w1", liveness: "alive" as const },
      { ...node, name: "w2", liveness: "dead" as const, "last-contact": "2026-08-21T10:00:09.456Z" },
      { ...node, name: "w3", liveness: "dead" as const },
    ];
    expect(notesOf(aStatus({ nodes }))?.split("\n")).toEqual([
      "",
      "not answering (see 'k8s mesh'):",
      "  w2 (10.0.0.9): last contact 2026-08-21T10:00:09Z",
      "  w3 (10.0.0.9): no contact since the start",
      "",
    ]);
  });

  test("lists failed conditions of a ready cluster as notes on stderr", () => {
    const met = conditions.map((condition) => ({ ...condition, ok: true }));
    expect(notesOf(aStatus({ conditions: met }))).toBe("");
    expect(notesOf(aStatus({ conditions }))).toBe("\nnotes:\n  node: no Node is Ready\n  dns: NoAddress\n");
  });
});

describe("status in JSON and YAML", () => {
  test("JSON omits the configuration and includes every feature", async () => {
    const text = await render(clusterStatusOutput(aStatus()), "json");
    expect(text.startsWith('{\n  "ready": true,\n  "members": [\n    {\n      "name": "a",\n      "address": ')).toBe(
      true,
    );
    expect(text.endsWith("}\n")).toBe(true);
    const value = JSON.parse(text);
    expect(Object.keys(value)).toEqual(
      ["ready", "members", "config", "datastore", "dns", "network", "load-balancer", "ingress", "gateway"].concat([
        "metrics-server",
        "local-storage",
      ]),
    );
    expect(value.config).toEqual({
      network: { "kube-proxy-enabled": null },
      dns: {},
      ingress: {},
      "load-balancer": {},
      "local-storage": {},
      gateway: {},
      "metrics-server": {},
    });
    expect(value["load-balancer"]).toEqual(unknown);
  });

  test("JSON omits a false ready and empty members", async () => {
    const { ready: _ready, ...rest } = aStatus({ members: [] });
    const value = JSON.parse(await render(clusterStatusOutput(rest), "json"));
    expect(value).not.toHaveProperty("ready");
    expect(value).not.toHaveProperty("members");
  });

  test("YAML includes empty values and omits features without a status", async () => {
    const off = { network: unknown, dns: feature("enabled at 10.152.183.20"), ingress: unknown, gateway: unknown };
    const status = aStatus({ members: [], ...off, "local-storage": unknown, "metrics-server": unknown });
    const { ready: _ready, ...rest } = status;
    expect(await render(clusterStatusOutput(rest), "yaml")).toBe(
      [
        "ready: false",
        "members: []",
        "config: {}",
        "datastore:",
        "  type: etcd",
        "dns:",
        "  enabled: true",
        "  message: enabled at 10.152.183.20",
        "  version: 1.2.3",
        "  updated-at: 2026-08-21T10:00:00Z",
        "",
      ].join("\n"),
    );
  });
});

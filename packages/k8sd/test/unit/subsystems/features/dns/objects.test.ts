import { describe, expect, test } from "vitest";
import { applyDefaults } from "../../../../../src/core/config/defaults.ts";
import { withDnsAddress } from "../../../../../src/core/config/dns-address.ts";
import { clusterConfig } from "../../../../../src/core/config/types.ts";
import { dnsObjects } from "../../../../../src/subsystems/features/dns/objects.ts";
import { policyNotes } from "../../../../../src/subsystems/features/dns/policy-notes.ts";
import { newCluster } from "../fixtures.ts";

const objects = (nodes: number, readyNodes = nodes) => {
  const config = withDnsAddress(
    applyDefaults(clusterConfig.parse({ dns: { enabled: true }, kubelet: { "cluster-domain": "a.local" } })),
  );
  const all = dnsObjects({ config, nodes, readyNodes, hasOtherKubeDns: true });
  return Object.fromEntries(all.map((object) => [object.kind, object]));
};

test("the Service kube-dns leads to the Pods, and a policy that misses their label gets a note", () => {
  const selecting = (value: string) => ({
    spec: { podSelector: {}, egress: [{ to: [{ podSelector: { matchLabels: { "k8s-app": value } } }] }] },
  });
  for (const [label, other] of [
    ["coredns", "kube-dns"],
    ["kube-dns", "coredns"],
  ] as const) {
    const config = newCluster({ dns: { "kube-dns-label": label === "kube-dns" } });
    const services = dnsObjects({ config, nodes: 1, readyNodes: 1 }).filter(({ kind }) => kind === "Service");
    const spec = { selector: { "k8s-app": label } };
    expect(services).toMatchObject(["coredns", "kube-dns"].map((name) => ({ metadata: { name }, spec })));
    expect(policyNotes(config, [selecting(label), selecting(other)])).toMatchObject([
      { message: expect.stringContaining(`dns.kube-dns-label=${other === "kube-dns"}`) },
    ]);
  }
});

describe("CoreDNS", () => {
  test("has the names, the labels and the address that clients look for", () => {
    const { Service, ConfigMap, Deployment } = objects(1);
    expect(Service).toMatchObject({
      metadata: { name: "coredns", namespace: "kube-system" },
      spec: { clusterIP: "10.152.183.10" },
    });
    expect(Deployment?.metadata.labels).toEqual({
      "app.kubernetes.io/instance": "ck-dns",
      "app.kubernetes.io/name": "coredns",
      "k8s-app": "coredns",
    });
    expect(JSON.stringify(ConfigMap)).toContain("kubernetes a.local in-addr.arpa ip6.arpa");
  });

  test("caches outside names, and not those of the cluster, which change with each Pod", () => {
    const text = JSON.stringify(objects(1).ConfigMap);
    expect(text).toMatch(/cache 30 \{[\\n ]+disable success a\.local[\\n ]+disable denial a\.local[\\n ]+\}/);
  });

  test("has a second replica and a disruption budget only with a second node", () => {
    expect(objects(1)).toMatchObject({ Deployment: { spec: { replicas: 1 } } });
    expect(objects(1)).not.toHaveProperty("PodDisruptionBudget");
    expect(objects(3)).toMatchObject({ Deployment: { spec: { replicas: 2 } }, PodDisruptionBudget: {} });
    // The other node is being drained.
    expect(objects(2, 1)).toMatchObject({ Deployment: { spec: { replicas: 2 } } });
    expect(objects(2, 1)).not.toHaveProperty("PodDisruptionBudget");
  });
});

test("forwards of users come before the one for all names", () => {
  expect(objects(1).ConfigMap).toMatchObject({
    data: { Corefile: expect.stringMatching(/import \S+\.override\n *import \/etc\/coredns-node\//) },
  });
});

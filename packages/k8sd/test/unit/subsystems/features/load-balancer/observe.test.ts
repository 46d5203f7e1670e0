import { describe, expect, test } from "vitest";
import { applyDefaults } from "../../../../../src/core/config/defaults.ts";
import { fromUserFacing } from "../../../../../src/core/config/user-facing.ts";
import { observeLoadBalancer } from "../../../../../src/subsystems/features/load-balancer/observe.ts";
import { fakeKube } from "../fake-kube.ts";

type User = Parameters<typeof fromUserFacing>[0];

const running = {
  "deployments/controller": { status: { replicas: 1, updatedReplicas: 1, availableReplicas: 1 } },
  "daemonsets/speaker": { status: { desiredNumberScheduled: 1, updatedNumberScheduled: 1, numberAvailable: 1 } },
  "nodes/n1": {},
};
const pool = { cidrs: ["10.0.0.10-10.0.0.20"] };
const bgp = { ...pool, "bgp-mode": true, "bgp-local-asn": 1 };
const peer = { "bgp-peer-address": "10.0.0.1", "bgp-peer-asn": 2 };
const peers = (text: string) => ({ "k8sd/v1alpha1/metallb/bgp-peers": text });

const observe = (user: User, objects: Record<string, object> = {}) =>
  observeLoadBalancer(
    { config: applyDefaults(fromUserFacing(user)) },
    fakeKube({ ...running, ...objects }),
    AbortSignal.timeout(1000),
  );

describe("a load balancer", () => {
  const working: [string, User][] = [
    ["enabled, L2 mode", { "load-balancer": pool }],
    ["enabled, BGP mode", { "load-balancer": { ...bgp, ...peer } }],
    [
      "enabled, BGP mode (alpha)",
      { "load-balancer": bgp, annotations: peers("[{peerAddress: 10.0.0.1, peerASN: 2}]") },
    ],
    [
      "enabled, BGP mode (alpha) - warning: single-peer typed keys are ignored",
      { "load-balancer": { ...bgp, ...peer }, annotations: peers("[{peerAddress: 10.0.0.1, peerASN: 2}]") },
    ],
  ];
  test.each(working)("is %s", async (message, user) => {
    expect(await observe(user)).toEqual({ working: true, message });
  });

  test("works with pools and announcements that users made themselves", async () => {
    const own = { "ipaddresspools/own": {}, "l2advertisements/own": {} };
    const user = { "load-balancer": { "l2-mode": false } };
    expect(await observe(user, own)).toEqual({ working: true, message: "enabled, Unknown mode" });
    expect(await observe({}, own)).toEqual({ working: true, message: "enabled, L2 mode" });
  });

  const excluded = { metadata: { labels: { "node.kubernetes.io/exclude-from-external-load-balancers": "" } } };
  const chosen = (time: string) => ({
    "l2advertisements/metallb-loadbalancer-ck-loadbalancer": {
      metadata: { managedFields: [{ manager: "k8sd", time }] },
    },
  });
  const failed = {
    lastTimestamp: "2026-12-20T15:10:35Z",
    involvedObject: { kind: "Service", namespace: "shop", name: "web" },
  };
  const broken: [string, User, Record<string, object>, string][] = [
    ["has no addresses", {}, {}, "Set load-balancer.cidrs"],
    [
      "does not announce a user's pool",
      {},
      {
        "ipaddresspools/own": {},
        "l2advertisements/1": { metadata: { name: "metallb-loadbalancer-ck-loadbalancer" } },
      },
      "Create an L2Advertisement for it",
    ],
    ["announces nothing", { "load-balancer": { ...pool, "l2-mode": false } }, {}, "Set load-balancer.l2-mode or"],
    [
      "knows no router",
      { "load-balancer": { ...bgp, "l2-mode": false }, annotations: peers("[]") },
      {},
      "bgp-peers is empty",
    ],
    ["may use no node", { "load-balancer": pool }, { "nodes/n1": excluded }, "all nodes have the label"],
    [
      "uses an interface that the node does not have",
      { "load-balancer": { ...pool, "l2-interfaces": ["eth7"] } },
      { "events/1": failed, ...chosen("2026-12-20T15:10:35Z") },
      "the node of the Service shop/web has no interface eth7",
    ],
    [
      "refuses a pool",
      { "load-balancer": pool },
      { "configurationstates/controller": { status: { result: "Invalid", errorSummary: "CIDR overlaps" } } },
      "MetalLB refuses its settings: CIDR overlaps",
    ],
    ["does not run", { "load-balancer": pool }, { "daemonsets/speaker": { status: {} } }, "speaker is starting"],
  ];
  test.each(broken)("says why it %s", async (_case, user, objects, reason) => {
    expect(await observe(user, objects)).toEqual({ working: false, reason: expect.stringContaining(reason) });
  });

  test("forgets a failed announcement when other interfaces are chosen", async () => {
    const user = { "load-balancer": { ...pool, "l2-interfaces": ["eth0"] } };
    const objects = { "events/1": failed, ...chosen("2026-12-20T15:10:36Z") };
    expect(await observe(user, objects)).toEqual({ working: true, message: "enabled, L2 mode" });
  });
});

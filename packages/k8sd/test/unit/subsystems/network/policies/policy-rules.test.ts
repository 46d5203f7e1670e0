import { describe, expect, test } from "vitest";
import type { NetworkPolicy, Pod } from "../../../../../src/core/kube/resources.ts";
import { bridgeHooks, forwardHooks } from "../../../../../src/subsystems/network/policies/hooks.ts";
import { type Changes, createPlanner, type Plan } from "../../../../../src/subsystems/network/policies/plan-rules.ts";
import { readPolicy } from "../../../../../src/subsystems/network/policies/policy.ts";
import { type PolicyPod, policyPod } from "../../../../../src/subsystems/network/policies/policy-pod.ts";
import { renderChanges, renderTable } from "../../../../../src/subsystems/network/policies/ruleset.ts";

type Spec = NonNullable<NetworkPolicy["spec"]>;

const aPod = (address: string, change: Partial<PolicyPod> = {}): PolicyPod => ({
  uid: "",
  node: "n1",
  namespace: "shop",
  labels: { app: "web" },
  addresses: [address],
  ports: [],
  ...change,
});
const web = aPod("10.1.0.5", { ports: [{ name: "http", containerPort: 8080 }] });
const client = aPod("10.1.1.9", { node: "n2", labels: { app: "client" } });
const stranger = aPod("10.1.1.8", { node: "n2", namespace: "other", labels: { app: "client" } });
const node = { name: "n1", network: { nodePodCidrs: ["10.1.0.0/24"] } };
const table = "inet k8sd-policies";
const selecting = (app: string) => ({ podSelector: { matchLabels: { app } } });

const podsOf = (...pods: PolicyPod[]) => new Map(pods.map((pod) => [`${pod.namespace}/${pod.addresses[0]}`, pod]));
const aPolicy = (spec: Spec, name = "p", namespace = "shop") =>
  [`${namespace}/${name}`, readPolicy({ metadata: { namespace, name }, spec })] as const;
const plan = (pods: PolicyPod[], spec: Spec, hooks = forwardHooks(node)) =>
  createPlanner(hooks)({ pods: podsOf(...pods), policies: new Map([aPolicy({ ...selecting("web"), ...spec })]) });

/** With the content of sets and of the chains for ports in place of their names. */
function rulesOf(result: Plan, chain: string): readonly string[] {
  return (result.chains.get(chain)?.rules ?? []).map((rule) =>
    rule
      .replace(/@(\S+)/, (_all, name) => `{ ${[...(result.sets.get(name)?.elements.keys() ?? [])].sort().join(", ")} }`)
      .replace(
        /(?:jump|goto) ((?:ports|\w+-pods)\S+?)(?=,|\s|$)/g,
        (_all, name) => `[${rulesOf(result, name).join("; ")}]`,
      ),
  );
}

describe("rules of NetworkPolicies", () => {
  test("are none for a node without Pods that a policy selects", async () => {
    expect((await plan([client], {})).chains.size).toBe(0);
  });

  test("deny what no policy allows, except for a Pod itself, answers and its own node", async () => {
    const result = await plan([web, client], {});
    expect(rulesOf(result, "ingress")[0]).toBe("ct direction reply accept");
    expect(rulesOf(result, "ingress").slice(-2)).toEqual([
      "ip saddr . ip daddr { 10.1.0.5 . 10.1.0.5 } accept",
      "ip daddr vmap { 10.1.0.5 : [counter drop] }",
    ]);
    expect(result.chains.has("egress")).toBe(false);
  });

  test.each<[string, NonNullable<Spec["ingress"]>[number], readonly string[]]>([
    ["everything", {}, ["accept"]],
    ["Pods of the same namespace", { from: [selecting("client")] }, ["ip saddr { 10.1.1.9 } accept"]],
    [
      "Pods of chosen namespaces",
      { from: [{ namespaceSelector: {}, ...selecting("client") }] },
      ["ip saddr { 10.1.1.8, 10.1.1.9 } accept"],
    ],
    [
      "ranges of addresses with exceptions",
      { from: [{ ipBlock: { cidr: "10.0.0.7/8", except: ["10.1.0.0/16", "10.2.0.0/16"] } }] },
      ["ip saddr == 10.0.0.0/8 ip saddr & 255.255.0.0 != { 10.1.0.0, 10.2.0.0 } accept"],
    ],
    [
      "ports",
      { ports: [{ port: 80, endPort: 80 }, { protocol: "UDP", port: 5000, endPort: 5010 }, { protocol: "SCTP" }] },
      ["tcp dport 80 accept", "udp dport 5000-5010 accept", "meta l4proto sctp accept"],
    ],
    [
      "a port by the name that the Pod's container gives it",
      { from: [selecting("client")], ports: [{ port: "http" }] },
      ["ip saddr { 10.1.1.9 } [ip daddr . meta l4proto . th dport { 10.1.0.5 . tcp . 8080 } accept]"],
    ],
  ])("allow %s", async (_what, rule, expected) => {
    expect(rulesOf(await plan([web, client, stranger], { ingress: [rule] }), "ingress/shop/p")).toEqual(expected);
  });

  test("allow egress to the port that the name means in each receiving Pod", async () => {
    const other = { ...client, ports: [{ name: "http", containerPort: 80 }] };
    const result = await plan([web, other], { policyTypes: ["Egress"], egress: [{ ports: [{ port: "http" }] }] });
    expect(rulesOf(result, "egress/shop/p")).toEqual([
      "ip daddr . meta l4proto . th dport { 10.1.0.5 . tcp . 8080, 10.1.1.9 . tcp . 80 } accept",
    ]);
    expect(result.chains.has("ingress")).toBe(false);
  });

  test("are separate for both IP families", async () => {
    const hooks = forwardHooks({ ...node, network: { nodePodCidrs: ["10.1.0.0/24", "fd01::/120"] } });
    const pods = [
      aPod("", { addresses: ["10.1.0.5", "fd01::5"] }),
      { ...client, addresses: ["10.1.1.9", "fd01::109"] },
    ];
    const result = await plan(
      pods,
      { ingress: [{ from: [selecting("client"), { ipBlock: { cidr: "fd77::/64" } }] }] },
      hooks,
    );
    expect(rulesOf(result, "ingress/shop/p")).toEqual([
      "ip6 saddr == fd77::/64 accept",
      "ip saddr { 10.1.1.9 } accept",
      "ip6 saddr { fd01::109 } accept",
    ]);
    expect(rulesOf(result, "ingress").at(-1)).toContain("ip6 daddr vmap { fd01::5 :");
  });

  test("let an isolated Pod get broadcasts only from the Pods of its node that a policy allows", async () => {
    const near = aPod("10.1.0.6", { interfaces: ["veth2"], labels: { app: "client" } });
    const ingress = [{ from: [selecting("client")], ports: [{ port: "http" }] }];
    const result = await plan([{ ...web, interfaces: ["veth1"] }, near, client], { ingress }, bridgeHooks(node));
    expect(rulesOf(result, "ingress").at(-2)).toBe('oifname . ip daddr { "veth1" . 10.1.0.5 } accept');
    expect(rulesOf(result, "ingress/shop/p")).toEqual([
      'ip saddr { 10.1.0.6 } [oifname . meta l4proto . th dport { "veth1" . tcp . 8080 } accept]',
    ]);
  });
});

describe("large policies", () => {
  const allowList = (cidrs: number, ports: number): Spec => ({
    ingress: [
      {
        from: Array.from({ length: cidrs }, (_, at) => ({ ipBlock: { cidr: `11.${at >> 8}.${at & 255}.0/24` } })),
        ports: Array.from({ length: ports }, (_, at) => ({ port: 1000 + at })),
      },
    ],
  });

  test("grow with the sum of their CIDRs and ports", async () => {
    const result = await plan([web], allowList(8_000, 50));
    expect(result.refused.size).toBe(0);
    expect(renderTable(table, result).length).toBeLessThan(8_050 * 16);
  });

  test("are refused above a namespace's limit, the largest first, and still isolate their Pods", async () => {
    const bank = aPod("10.1.0.7", { namespace: "bank" });
    const policies = new Map([
      aPolicy(allowList(19_999, 1), "large"),
      aPolicy(allowList(1, 1), "small"),
      aPolicy(allowList(2, 1), "own", "bank"),
    ]);
    const result = await createPlanner(forwardHooks(node))({ pods: podsOf(web, bank), policies });
    expect([...result.refused].map(([{ name }, reason]) => [name, reason])).toEqual([
      ["large", "the policies of one namespace may have 20,000 CIDRs, ports and label values"],
    ]);
    expect([...result.parts.keys()].map(({ name }) => name)).toEqual(["small", "own"]);
    expect(rulesOf(await plan([web], allowList(20_001, 0)), "ingress").at(-1)).toContain("10.1.0.5 : [counter drop]");
  });
});

describe("changes", () => {
  async function commandsAfter(spec: Spec, changes: Changes): Promise<string> {
    const next = createPlanner(forwardHooks(node));
    const before = await next({ pods: podsOf(web, client, stranger), policies: new Map([aPolicy(spec)]) });
    return renderChanges(table, before, await next(changes)).commands.replaceAll(/-[0-9a-f]{20}/g, "");
  }
  const fromClients = { ingress: [{ from: [selecting("client")] }] };

  test("of a Pod on another node move only its address", async () => {
    const pods = new Map([["shop/10.1.1.9", { ...client, addresses: ["10.1.1.10"] }]]);
    expect(await commandsAfter(fromClients, { pods })).toBe(
      `add element ${table} pods4 { 10.1.1.10 }\ndelete element ${table} pods4 { 10.1.1.9 }\n`,
    );
  });

  test("keep an address that has passed to another selected Pod", async () => {
    const pods = new Map([
      ["shop/new", client],
      ["shop/10.1.1.9", undefined],
    ]);
    expect(await commandsAfter(fromClients, { pods })).toBe("");
  });

  test("of a namespace's labels move its Pods", async () => {
    const spec = { ingress: [{ from: [{ namespaceSelector: { matchLabels: { team: "a" } } }] }] };
    const namespaces = new Map([["other", { team: "a" }]]);
    expect(await commandsAfter(spec, { namespaces })).toBe(`add element ${table} pods4 { 10.1.1.8 }\n`);
  });
});

describe("Pods for policies", () => {
  const status = { phase: "Running", podIP: "10.1.0.5", podIPs: [{ ip: "10.1.0.5" }, { ip: "fd01::5" }] } as const;

  test("have each address once", () => {
    expect(policyPod({ spec: { nodeName: "n1", containers: [] }, status })?.addresses).toEqual(["10.1.0.5", "fd01::5"]);
  });

  test.each<[string, Pod]>([
    ["uses its node's address", { spec: { hostNetwork: true, containers: [] }, status }],
    ["has ended", { status: { ...status, phase: "Succeeded" } }],
  ])("leave out one that %s", (_why, pod) => {
    expect(policyPod(pod)).toBeUndefined();
  });
});

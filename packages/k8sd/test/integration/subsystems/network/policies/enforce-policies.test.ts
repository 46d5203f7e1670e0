import { access, mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { untilAborted } from "@k8sd/lib/wait.ts";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { Host } from "../../../../../src/core/host/host.ts";
import type { KubeClient } from "../../../../../src/core/kube/kube-client.ts";
import type { KubeObject } from "../../../../../src/core/kube/resources.ts";
import { createNotices } from "../../../../../src/core/node/notices.ts";
import { enforcePolicies } from "../../../../../src/subsystems/network/policies/enforce-policies.ts";
import { nftOfUbuntu, standInPrograms } from "../../../../support/stand-in-programs.ts";
import { aNode, paths } from "../../../../unit/core/components/support.ts";

const denyAll = {
  metadata: { namespace: "default", name: "deny" },
  spec: { podSelector: {}, policyTypes: ["Ingress"] },
};
const web = {
  metadata: { namespace: "default", name: "web", uid: "u1" },
  spec: { nodeName: "n1" },
  status: { phase: "Running", podIP: "10.1.0.5" },
};

let cniState: string;
let stop: AbortController;
let running: Promise<unknown>;
let objects: Record<string, readonly KubeObject[]>;
let listed: string[];
/** Input of each `nft -f`. */
let written: string[];
const notices = createNotices();
/** Reasons for which the node is not ready. */
const faults = () => notices.all().flatMap(({ reason, harmless }) => (harmless ? [] : [reason]));

beforeEach(async () => {
  cniState = await mkdtemp(join(tmpdir(), "k8sd-policies-"));
  stop = new AbortController();
  listed = [];
  written = [];
});
afterEach(async () => {
  stop.abort();
  await running.catch(() => {});
  await rm(cniState, { recursive: true });
});

function start(run?: Host["run"]) {
  const kube = {
    list: async ({ plural }: { plural: string }) => {
      listed.push(plural);
      return { items: objects[plural] ?? [], resourceVersion: "1" };
    },
    // biome-ignore lint/correctness/useYield: nothing changes
    watch: async function* (_type: unknown, { signal }: { signal: AbortSignal }) {
      await untilAborted(signal);
      signal.throwIfAborted();
    },
    [Symbol.dispose]: () => {},
  } as unknown as KubeClient;
  const record: Host["run"] = async (_argv, { input }) => {
    if (typeof input === "string") written.push(input);
    return { exitCode: 0, stdout: "", stderr: "" };
  };
  const policies = enforcePolicies(() => aNode({ paths: { ...paths, cniState } }), {
    host: { run: run ?? record },
    notices,
    kube: async () => kube,
  });
  running = policies.reconcile(stop.signal);
  running.catch(() => {});
  return policies;
}

test("writes the rules of this node's Pods", async () => {
  objects = { networkpolicies: [denyAll], pods: [web], namespaces: [{ metadata: { name: "default" } }] };
  start();
  await expect
    .poll(() => written[0])
    .toMatch(/^table inet k8sd-policies\ndelete table inet k8sd-policies\ntable inet k8sd-policies \{/);
  expect(written[0]).toContain("10.1.0.5 : goto");
});

test("applies the policies with an nft that refuses a socket as its input", async () => {
  await using stack = new AsyncDisposableStack();
  const { run, directory } = await standInPrograms(stack, { nft: nftOfUbuntu });
  objects = { networkpolicies: [denyAll], pods: [web], namespaces: [{ metadata: { name: "default" } }] };
  start(run);
  await expect.poll(() => readFile(join(directory, "rules"), "utf8"), { timeout: 20_000 }).toContain("10.1.0.5 : goto");
  expect(faults()).toEqual([]);
});

test("does not blame the kernel when nft refuses its input", async () => {
  objects = { networkpolicies: [denyAll], pods: [web] };
  start(() => Promise.reject(new AppError("internal", 'Error: Not a regular file: "/dev/stdin"')));
  await expect(running).rejects.toThrow("Not a regular file");
  expect(faults()).toEqual(["NotApplied"]);
  expect(notices.all()[0]?.message).toContain("Upgrade the package nftables");
  notices.clear();
});

test("isolates a Pod as soon as the network plugins have given it an address", async () => {
  const starting = { ...web, status: { phase: "Pending" } };
  objects = { networkpolicies: [denyAll], pods: [starting], namespaces: [{ metadata: { name: "default" } }] };
  start();
  await expect.poll(() => written).toEqual(["table inet k8sd-policies\ndelete table inet k8sd-policies\n"]);
  const result = { ips: [{ address: "10.1.0.7/24", gateway: "10.1.0.1" }] };
  const cniArgs = [
    ["K8S_POD_NAME", "web"],
    ["K8S_POD_UID", "u1"],
  ];
  await writeFile(join(cniState, "results/k8sd-1-eth0"), JSON.stringify({ cniArgs, result }));
  await expect.poll(() => written.at(-1)).toContain("10.1.0.7 : goto");
});

test("applies the policies in a kernel that cannot filter broadcasts, and says so", async () => {
  objects = { networkpolicies: [denyAll], pods: [web], namespaces: [{ metadata: { name: "default" } }] };
  const result = { ips: [{ address: "10.1.0.5/24" }], interfaces: [{ name: "cni0" }, { name: "veth1" }] };
  await mkdir(join(cniState, "results"));
  await writeFile(join(cniState, "results/k8sd-1-eth0"), JSON.stringify({ cniArgs: [["K8S_POD_UID", "u1"]], result }));
  start(async (_argv, { input }) => {
    if (String(input).includes("table bridge")) throw new AppError("internal", "Operation not supported");
    if (typeof input === "string") written.push(input);
    return { exitCode: 0, stdout: "", stderr: "" };
  });
  await expect.poll(faults).toEqual(["BroadcastsPass"]);
  expect(notices.all()[0]?.message).toContain("kernel-modules-extra");
  expect(written).toEqual([expect.stringContaining("10.1.0.5 : goto")]);
  notices.clear();
});

test("removes old rules and never reads Pods while there is no policy", async () => {
  objects = { pods: [web] };
  start();
  await expect.poll(() => written).toEqual(["table inet k8sd-policies\ndelete table inet k8sd-policies\n"]);
  expect(listed).toEqual(["networkpolicies"]);
});

test("makes the node unready when it has policies and no nftables", async () => {
  objects = { networkpolicies: [denyAll], pods: [web] };
  start(() => Promise.reject(new AppError("not-found", "cannot run nft: the program is missing")));
  await expect(running).rejects.toThrow("the program is missing");
  expect(notices.all()).toEqual([
    {
      name: "NetworkPoliciesApplied",
      reason: "NotApplied",
      message:
        "NetworkPolicies are not applied on this node: cannot run nft: the program is missing. Install the package nftables.",
    },
  ]);
});

test("a policy that is refused allows nothing and does not keep the others from being applied", async () => {
  const odd = {
    metadata: { namespace: "default", name: "odd" },
    spec: { podSelector: {}, policyTypes: ["Ingress"], ingress: [{ ports: [{ port: 66_666 }] }] },
  };
  const open = {
    ...odd,
    metadata: { ...odd.metadata, name: "open" },
    spec: { ...odd.spec, ingress: [{ ports: [{ port: 80 }] }] },
  };
  objects = { networkpolicies: [odd, open], pods: [web], namespaces: [{ metadata: { name: "default" } }] };
  start(async (argv, { input }) => {
    const text = String(input ?? "");
    if (text.includes("66666")) throw new AppError("internal", "value out of range");
    if (text !== "" && !argv.includes("--check")) written.push(text);
    return { exitCode: 0, stdout: "", stderr: "" };
  });
  await expect.poll(() => written.at(-1)).toContain("tcp dport 80 accept");
  expect(written.at(-1)).toContain("10.1.0.5 : goto");
  await expect.poll(() => notices.all()).toMatchObject([{ reason: "PolicyRefused", harmless: true }]);
  expect(notices.all()[0]?.message).toContain("default/odd (value out of range)");
  notices.clear();
});

test("opens Pods that the process before has closed, when their rules could not be removed at first", async () => {
  objects = { networkpolicies: [], pods: [web] };
  await writeFile(join(cniState, "has-network-policies"), "");
  let failures = 0;
  const run: Host["run"] = async (argv, { input }) => {
    if (typeof input === "string" && failures++ === 0) throw new AppError("internal", "cannot finish nft");
    if (typeof input === "string") written.push(input);
    return { exitCode: 0, stdout: argv.includes("tables") ? "table inet k8sd-policies\n" : "", stderr: "" };
  };
  const policies = start(run);
  await expect(running).rejects.toThrow("cannot finish nft");
  running = policies.reconcile(stop.signal);
  await expect.poll(() => written).toEqual(["table inet k8sd-policies\ndelete table inet k8sd-policies\n"]);
});

test("closes the Pods after a start of the machine until the policies are known", async () => {
  objects = { networkpolicies: [denyAll], pods: [web], namespaces: [{ metadata: { name: "default" } }] };
  start();
  await expect.poll(() => written.at(-1)).toContain("10.1.0.5 : goto");
  await access(join(cniState, "has-network-policies"));
  stop.abort();
  await running.catch(() => {});
  stop = new AbortController();
  written = [];
  start();
  await expect.poll(() => written.length).toBe(2);
  expect(written[0]).toContain("ip daddr 10.1.0.0/24 counter drop");
  expect(written[1]).not.toContain("10.1.0.0/24");
});

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { expectAgreement } from "../../../expect-agreement.ts";
import { becomesReady, bootstrap, k8s } from "../../../expect-node.ts";
import { expectRejected, expectRemoved, type Identity, identityOf } from "../../../expect-removed.ts";
import { hostsUnavailable } from "../../../hosts/available.ts";
import type { Network } from "../../../hosts/network.ts";
import type { Host, HostSnapshot } from "../../../hosts/types.ts";
import { callDaemon, createNode, createNodeNetwork, waitForDaemon } from "../../../node.ts";
import { stagedForTests } from "../../../stage.ts";
import { etcdConfig, joins, joinToken, members } from "../join/nodes.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const names = ["n1", "n2", "n3", "w1"] as const;
type Name = (typeof names)[number];

describe.skipIf(reason !== undefined)("removal without Kubernetes", () => {
  let network: Network;
  const hosts = new Map<Name, { host: Host; before: HostSnapshot; identity?: Identity }>();
  const at = (name: Name): Host => {
    const found = hosts.get(name);
    if (found === undefined) throw new Error(`host ${name} does not exist`);
    return found.host;
  };

  beforeAll(async () => {
    const staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    await Promise.all(
      names.map(async (name) => {
        const host = await createNode({ staged, network, flags: ["--agent-only"] });
        hosts.set(name, { host, before: await host.snapshot() });
      }),
    );
    const { exitCode, stderr } = await k8s(at("n1"), ["bootstrap", "--name", "n1", "--file", "-"], {
      stdin: etcdConfig,
    });
    expect(exitCode, stderr).toBe(0);
    await rejoins("n2");
    await rejoins("n3");
    await rejoins("w1", "--worker");
    await recordIdentity("n1");
  });
  afterAll(async () => {
    for (const { host } of hosts.values()) await host[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  async function rejoins(name: Name, ...flags: string[]): Promise<void> {
    await joins(at(name), name, await joinToken(at("n1"), name, ...flags));
    await recordIdentity(name);
  }

  /** Stores the certificates of a member, for the check after its removal. */
  async function recordIdentity(name: Name): Promise<void> {
    const found = hosts.get(name);
    const identity = await identityOf(at(name), at(name === "n1" ? "n2" : "n1"));
    if (found !== undefined) hosts.set(name, { ...found, identity });
  }

  async function removes(on: Name, who: string, ...flags: string[]): Promise<void> {
    const result = await k8s(at(on), ["remove-node", who, ...flags]);
    expect(result.exitCode, result.stderr).toBe(0);
    expect(result.stdout).toBe(`Removed ${who} from cluster.\n\n`);
  }

  /** Checks that the node was removed and cleaned up, and that the control planes reject its certificates. */
  async function isClean(name: Name, controlPlanes: readonly Name[] = ["n1", "n2", "n3"]): Promise<void> {
    const { host, before, identity } = hosts.get(name) ?? {};
    if (host === undefined || before === undefined) throw new Error(`host ${name} does not exist`);
    await expectRemoved(host, { before });
    if (identity === undefined) throw new Error(`${name} was not a member`);
    const left = controlPlanes.filter((each) => each !== name).map(at);
    await expectRejected(identity, host, left);
  }

  /** Warnings and errors in the daemon's log. */
  async function warnings(name: Name): Promise<readonly string[]> {
    const lines = (await at(name).journal("k8sd")).split("\n");
    return lines.flatMap((line) => /"level":[456]0.*"msg":"(.*?)"/.exec(line)?.[1] ?? []);
  }

  const all = (): Host[] => names.map(at);
  const without = (...gone: Name[]): Host[] => names.filter((name) => !gone.includes(name)).map(at);

  test("cleans up a worker, which can join again with the same name", async () => {
    await expectAgreement(all());
    await removes("n2", "w1");
    await expectAgreement(without("w1"));
    await isClean("w1");
    await rejoins("w1", "--worker");
    await expectAgreement(all());
  });

  test("removes a control plane from etcd and cleans it up, so that it can join again immediately", async () => {
    const before = await warnings("n3");
    await removes("n1", "n3");
    await expectAgreement(without("n3"));
    // Repeating the command succeeds.
    await removes("n1", "n3");
    await isClean("n3");
    const told = (await warnings("n3")).slice(before.length);
    // On a busy machine a controller may have to retry.
    expect(told.filter((line) => line !== "Cannot reconcile, retrying")).toEqual([
      "The cluster removed this node, cleaning up",
    ]);
    await rejoins("n3");
    await expectAgreement(all());
  });

  test("works for the node that runs the command, which is the founder and etcd's leader", async () => {
    await removes("n1", "n1");
    await isClean("n1");
    await expectAgreement(without("n1"));
    await joins(at("n1"), "n1", await joinToken(at("n2"), "n1"));
    await recordIdentity("n1");
    await expectAgreement(all());
  });

  test("also happens with 'k8s leave' and with the package's remove hook", async () => {
    const hook = await readFile(join(import.meta.dirname, "../../../../snap/hooks/remove"), "utf8");
    await at("n3").writeFile("/run/remove", hook, 0o755);
    // As uninstall.sh calls it. For snapd, the hook would also move the host's image archives away.
    const snap = ["SNAP=/snap/k8s/current", "SNAP_COMMON=/var/snap/k8s/common", "K8S_KEEPS_DISKS=yes"];
    for (const name of ["w1", "n3"] as const) {
      const argv = name === "w1" ? ["k8s", "leave"] : ["env", ...snap, "/run/remove"];
      const result = await at(name).tryRun(argv, { timeoutMs: 300_000 });
      expect(result.exitCode, result.stderr).toBe(0);
      expect(result.stdout).toContain(`${name} has left the cluster.`);
      expect(result.stderr).not.toContain("could");
      await at(name).run("rm", "-f", "/run/remove");
      await isClean(name);
      await expectAgreement(without(name));
      await rejoins(name, ...(name === "w1" ? ["--worker"] : []));
    }
  });

  test("works for a dead node by its address, and the node cleans up after its next boot", async () => {
    const { host } = hosts.get("n3") ?? { host: at("n3") };
    await host.cutPower();
    await removes("n1", host.address);
    await expectAgreement(without("n3"));
    await host.boot();
    await isClean("n3");
    await rejoins("n3");
    await expectAgreement(all());
  });

  test("works for a disconnected node, which cleans up after the reconnection", async () => {
    await at("w1").partition();
    await removes("n2", "w1");
    expect((await k8s(at("w1"), ["local-node-status"])).exitCode).toBe(0);
    await at("w1").heal();
    await isClean("w1");
    await rejoins("w1", "--worker");
    await expectAgreement(all());
  });

  test("works while other nodes join", async () => {
    await removes("n1", "w1");
    await removes("n1", "n3");
    await Promise.all([isClean("w1", ["n1", "n2"]), isClean("n3", ["n1", "n2"])]);
    const worker = await joinToken(at("n1"), "w1", "--worker");
    const third = await joinToken(at("n1"), "n3");
    await Promise.all([joins(at("w1"), "w1", worker), joins(at("n3"), "n3", third), removes("n1", "n2")]);
    for (const name of ["w1", "n3"] as const) await recordIdentity(name);
    await isClean("n2");
    await expectAgreement(without("n2"));
    await rejoins("n2");
    await expectAgreement(all());
  });

  test("rejects an unknown name, and a removal that would end the quorum", async () => {
    const unknown = await k8s(at("n1"), ["remove-node", "n9"]);
    expect(unknown.exitCode).toBe(1);
    expect(unknown.stderr).toMatch(/cannot remove "n9": no node has this name, ID or address.*n1, n2, n3, w1/s);
    expect((await k8s(at("n1"), ["remove-node", "n9", "--force"])).exitCode).toBe(0);
    await at("n3").cutPower();
    const unsafe = await k8s(at("n1"), ["remove-node", "n2"]);
    expect(unsafe.exitCode).toBe(1);
    expect(unsafe.stderr).toMatch(/then 1 of 2 voting members of etcd are healthy, and 2 are needed/);
    expect(await members(at("n1"))).toMatchObject({ n2: "active", n3: "active" });
    await at("n3").boot();
    await waitForDaemon(at("n3"));
    await expectAgreement(all());
  });

  test("immediately invalidates the node's certificates", async () => {
    const identity = await identityOf(at("w1"), at("n1"));
    await removes("n1", "w1");
    await expectRejected(identity, at("w1"), [at("n1")]);
    await isClean("w1");
    await expectAgreement(without("w1"));
  });

  test("is replaced by 'k8s leave --force' when the rest of the cluster is lost", async () => {
    for (const name of ["n2", "n3"] as const) await at(name).cutPower();
    const refused = await k8s(at("n1"), ["leave", "--timeout", "20s"]);
    expect(refused.exitCode).toBe(1);
    const left = await k8s(at("n1"), ["leave", "--force"]);
    expect(left.exitCode, left.stderr).toBe(0);
    await isClean("n1", []);
    await bootstrap(at("n1"));
    await becomesReady(at("n1"));
    const { metadata } = await callDaemon(at("n1"), "GET", "/1.0/k8sd/members");
    expect(metadata).toMatchObject({ members: [{ state: "active" }] });
  });
});

import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { expectAgreement } from "../../expect-agreement.ts";
import { becomesReady, k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { callDaemon, createNode, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { etcdMembers, joins, joinToken } from "../membership/join/nodes.ts";
import { createThree, epochOf, etcdctl, put, read, type Three } from "../recovery/three.ts";
import { addAddress, addressFromBoot, dropAddress, otherAddress } from "./addresses.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** Address of each member in this node's ledger. */
async function addresses(host: Host): Promise<Record<string, string>> {
  const { metadata } = await callDaemon(host, "GET", "/1.0/k8sd/members");
  const { members = [] } = (metadata ?? {}) as { members?: { name: string; "k8sd-address": string }[] };
  return Object.fromEntries(members.map((member) => [member.name, member["k8sd-address"]]));
}

describe.skipIf(reason !== undefined)("address changes in a cluster of three control planes and a worker", () => {
  let three: Three;
  let worker: Host;
  const at: Record<string, string> = {};

  beforeAll(async () => {
    three = await createThree();
    worker = await createNode({
      name: "w1",
      staged: await stagedForTests(),
      network: three.network,
      flags: ["--agent-only"],
    });
    await joins(worker, "w1", await joinToken(three.n1, "--worker"));
    for (const host of [three.n1, three.n2, three.n3, worker]) at[host.name] = host.address;
  });
  afterAll(async () => {
    await worker?.[Symbol.asyncDispose]();
    await three?.[Symbol.asyncDispose]();
  });

  const everywhere = (): Record<string, string> =>
    Object.fromEntries(Object.entries(at).map(([name, address]) => [name, `${address}:6400`]));

  async function allAgree(): Promise<void> {
    const { n1, n2, n3 } = three;
    await expectAgreement([n1, n2, n3, worker], { timeoutMs: 120_000 });
    for (const host of [n1, n2, n3]) {
      await expect.poll(() => addresses(host), { timeout: 30_000 }).toEqual(everywhere());
    }
    const list = await etcdctl(n1, "member", "list");
    for (const host of [n1, n2, n3]) expect(list).toContain(`https://${at[host.name]}:2380`);
  }

  test("a control plane changes its address, all nodes learn it, and the datastore stays available", async () => {
    const { n1, n2 } = three;
    const address = otherAddress(n2);
    await addAddress(n2, address);
    const result = await k8s(n2, ["set-address", address, "--output-format", "json"]);
    expect(result.exitCode, result.stderr).toBe(0);
    expect(JSON.parse(result.stdout)).toEqual({
      name: n2.name,
      address: `${address}:6400`,
      addresses: [address],
      peers: {},
    });
    await dropAddress(n2, n2.address, address);
    at[n2.name] = address;
    await becomesReady(n2);
    await put(n1, "moved", "yes");
    // Its etcd restarts, because it was connected from the old address.
    await expect.poll(() => read(n2, "moved").catch(String), { timeout: 30_000 }).toBe("yes");
    await allAgree();
  });

  test("a worker changes its address", async () => {
    const address = otherAddress(worker);
    await addAddress(worker, address);
    const result = await k8s(worker, ["set-address", address]);
    expect(result.exitCode, result.stderr).toBe(0);
    await dropAddress(worker, worker.address, address);
    at[worker.name] = address;
    await allAgree();
    const { stdout } = await worker.run("openssl", "x509", "-noout", "-text", "-in", "/etc/kubernetes/pki/kubelet.crt");
    expect(stdout).toContain(`IP Address:${address}`);
    expect(stdout).not.toContain(`IP Address:${worker.address},`);
  });

  test("a worker gets new certificates automatically when its address has changed after a reboot", async () => {
    const address = otherAddress(worker, 120);
    await addressFromBoot(worker, address);
    await worker.powerOff();
    await worker.boot();
    await waitForDaemon(worker);
    at[worker.name] = address;
    await expect.poll(() => addresses(three.n1), { timeout: 60_000 }).toEqual(everywhere());
    await allAgree();
    const { stdout } = await worker.run("openssl", "x509", "-noout", "-text", "-in", "/etc/kubernetes/pki/kubelet.crt");
    expect(stdout).toContain(`IP Address:${address}`);
  });

  test("a node cannot use the address of another node", async () => {
    const { n1, n3 } = three;
    await addAddress(worker, at[n3.name] ?? "");
    const result = await k8s(worker, ["set-address", at[n3.name] ?? ""]);
    expect(result.exitCode).toBe(1);
    expect(result.stderr).toContain(`cannot use the address of ${n3.name}`);
    await dropAddress(worker, at[n3.name] ?? "", at[worker.name] ?? "");
    await expect.poll(() => addresses(n1), { timeout: 30_000 }).toEqual(everywhere());
  });

  test("a control plane rejoins etcd automatically when its address has changed after a reboot", async () => {
    const { n3 } = three;
    const address = otherAddress(n3);
    await addressFromBoot(n3, address);
    await n3.powerOff();
    await n3.boot();
    await waitForDaemon(n3);
    at[n3.name] = address;
    await becomesReady(n3, "90s");
    await allAgree();
  });

  test("one command restores the cluster when all control planes have new addresses after a power failure", async () => {
    const { n1, n2, n3 } = three;
    const all = [n1, n2, n3];
    await put(n1, "before", "kept");
    for (const host of all) {
      at[host.name] = otherAddress(host, 150);
      await addressFromBoot(host, at[host.name] ?? "");
    }
    await Promise.all(all.map((host) => host.cutPower()));
    await Promise.all(all.map((host) => host.boot()));
    await Promise.all(all.map(waitForDaemon));
    const own = async (host: Host): Promise<string> => {
      const { stdout } = await k8s(host, ["local-node-status", "--output-format", "json"]);
      return (JSON.parse(stdout) as { address: string }).address;
    };
    for (const host of all) {
      await expect.poll(() => own(host), { timeout: 90_000 }).toBe(`${at[host.name]}:6400`);
    }
    const hints = [n2, n3].flatMap(({ name }) => ["--peer", `${name}=${at[name]}`]);
    const changed = await k8s(n1, ["set-address", ...hints]);
    expect(changed.exitCode, changed.stderr).toBe(0);
    expect(changed.stdout).toContain(`${n2.name} knows the new addresses`);
    expect(changed.stdout).toContain(`${n3.name} knows the new addresses`);
    await expect
      .poll(() => etcdMembers(n1).catch(String), { timeout: 120_000 })
      .toEqual({
        n1: "voter",
        n2: "voter",
        n3: "voter",
      });
    for (const host of all) {
      await becomesReady(host);
      expect(await epochOf(host)).toBe(2);
      expect(await read(host, "before")).toBe("kept");
    }
    // The worker needs one address, and gets the others from that control plane.
    const hinted = await k8s(worker, ["set-address", "--peer", `${n1.name}=${at[n1.name]}`]);
    expect(hinted.exitCode, hinted.stderr).toBe(0);
    await allAgree();
  });
});

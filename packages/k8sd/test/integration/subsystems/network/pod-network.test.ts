import { mkdir, mkdtemp, readdir, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { Host } from "../../../../src/core/host/host.ts";
import { reconnectPods } from "../../../../src/subsystems/network/cni/reconnect-pods.ts";
import { releaseLostAddresses } from "../../../../src/subsystems/network/cni/reserved-addresses.ts";
import { aNode } from "../../../unit/core/components/support.ts";

let cniState: string;
const node = () => {
  const base = aNode();
  const network = { ...base.network, nodePodCidrs: ["10.1.0.0/24"] };
  return { ...base, network, paths: { ...base.paths, cniState } };
};
beforeEach(async () => {
  cniState = await mkdtemp(join(tmpdir(), "k8sd-cni-"));
  for (const folder of ["results", "networks/k8sd"]) await mkdir(join(cniState, folder), { recursive: true });
});
afterEach(() => rm(cniState, { recursive: true }));

test("Pods that lost their bridge are connected again, and interfaces of others are left alone", async () => {
  for (const number of [1, 2]) {
    const interfaces = [{ name: "cni0" }, { name: `veth${number}` }, { name: "eth0", sandbox: "/run/netns/cni-1" }];
    await writeFile(join(cniState, `results/k8sd-${number}-eth0`), JSON.stringify({ result: { interfaces } }));
  }
  const links = [
    // In a container, the machine's own interface is of this type too.
    "2: eth0@if9: <BROADCAST,UP> mtu 1500 qdisc noqueue state UP",
    "3: veth1@if2: <BROADCAST,UP> mtu 1500 qdisc noqueue state UP",
    "4: veth2@if2: <BROADCAST,UP> mtu 1500 qdisc noqueue master cni0 state UP",
    "5: veth3@if2: <BROADCAST,UP> mtu 1500 qdisc noqueue state UP",
  ];
  const done: string[] = [];
  const run: Host["run"] = async (argv) => {
    if (argv.includes("show")) return { exitCode: 0, stdout: links.join("\n"), stderr: "" };
    done.push(argv.join(" "));
    return { exitCode: 0, stdout: "", stderr: "" };
  };
  expect(await reconnectPods({ run, paths: node().paths }, AbortSignal.timeout(5_000))).toBe(1);
  expect(done).toEqual(["ip link set veth1 master cni0 up", "ip link set veth1 type bridge_slave hairpin on"]);
});

test("addresses of Pods that do not exist are released when few are left", async () => {
  const folder = join(cniState, "networks/k8sd");
  const id = (digit: string): string => digit.repeat(64);
  const reserve = async (from: number, to: number, owner: string, ageMs: number) => {
    for (let last = from; last <= to; last++) {
      const path = join(folder, `10.1.0.${last}`);
      await writeFile(path, `${owner}\r\neth0`);
      await utimes(path, new Date(), new Date(Date.now() - ageMs));
    }
  };
  const release = () => releaseLostAddresses(node(), async () => new Set([id("a")]), Date.now());
  const hour = 3_600_000;
  await writeFile(join(folder, "lock"), "");
  await reserve(2, 9, id("a"), hour);
  await reserve(10, 19, id("b"), 0);
  await reserve(20, 29, "k8sd-probe", hour);
  await reserve(30, 200, id("c"), hour);
  expect(await release()).toBe(0);
  await reserve(201, 250, id("c"), hour);
  expect(await release()).toBe(221);
  expect(await readdir(folder)).toHaveLength(1 + 8 + 10 + 10);
});

test("an address whose file a power cut left empty is released at once, unless the plugin is writing it", async () => {
  const folder = join(cniState, "networks/k8sd");
  for (const name of ["lock", "10.1.0.2", "10.1.0.3"]) await writeFile(join(folder, name), "");
  const now = Date.now();
  for (const name of ["lock", "10.1.0.2"]) await utimes(join(folder, name), new Date(), new Date(now - 60_000));
  await utimes(join(folder, "10.1.0.3"), new Date(), new Date(now));
  expect(await releaseLostAddresses(node(), async () => new Set(), now)).toBe(1);
  expect((await readdir(folder)).toSorted()).toEqual(["10.1.0.3", "lock"]);
});

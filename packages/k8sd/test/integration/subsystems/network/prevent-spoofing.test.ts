import { mkdir, mkdtempDisposable, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { pino } from "pino";
import { expect, test } from "vitest";
import { applyDefaults, applyNewClusterDefaults } from "../../../../src/core/config/defaults.ts";
import { splitBootstrap } from "../../../../src/core/config/from-bootstrap.ts";
import type { Host } from "../../../../src/core/host/host.ts";
import { createNotices } from "../../../../src/core/node/notices.ts";
import { runController } from "../../../../src/core/operations/controller.ts";
import { preventSpoofing } from "../../../../src/subsystems/network/firewall/prevent-spoofing.ts";
import { aNode, paths } from "../../../unit/core/components/support.ts";

const result = {
  ips: [{ address: "10.1.0.5/24" }],
  interfaces: [
    { name: "cni0" },
    { name: "veth1" },
    { name: "eth0", mac: "0a:58:0a:01:00:05", sandbox: "/run/netns/a" },
    { name: "bwp1" },
  ],
};

/** Runs the controller with an `nft` that keeps the tables in memory. */
async function start(stack: AsyncDisposableStack, failure?: AppError) {
  const cniState = stack.use(await mkdtempDisposable(join(tmpdir(), "k8sd-sources-"))).path;
  await mkdir(join(cniState, "results"));
  const tables = new Map<string, string>();
  const run: Host["run"] = async (_argv, { input }) => {
    if (failure !== undefined) throw failure;
    const [name = "", , ...rules] = String(input ?? "").split("\n");
    if (rules.join("") === "") tables.delete(name);
    else tables.set(name, rules.join("\n"));
    return { exitCode: 0, stdout: [...tables.keys()].join("\n"), stderr: "" };
  };
  const notices = createNotices();
  const config = { isWanted: true, changed: () => {} };
  const controller = preventSpoofing(() => aNode({ paths: { ...paths, cniState } }), {
    host: { run },
    notices,
    isWanted: () => config.isWanted,
    onChange: (listener) => {
      config.changed = listener;
      return () => {};
    },
  });
  const stop = new AbortController();
  const running = runController(controller, pino({ level: "silent" }), stop.signal);
  stack.defer(() => {
    stop.abort();
    return running;
  });
  const file = join(cniState, "results/k8sd-1-eth0");
  return {
    controller,
    tables,
    notices,
    addPod: () => writeFile(file, JSON.stringify({ cniArgs: [["K8S_POD_UID", "u1"]], result })),
    removePod: () => rm(file),
    switchOff: () => {
      config.isWanted = false;
      config.changed();
    },
  };
}

const soon = { timeout: 20_000 };

test("anti-spoofing is on only in new clusters", () => {
  const { cluster } = splitBootstrap({});
  expect(applyNewClusterDefaults(cluster).network["anti-spoofing"]).toBe(true);
  expect(applyDefaults(cluster).network["anti-spoofing"]).toBe(false);
});

test("ties the interface of a Pod to its addresses while the Pod exists", async () => {
  await using stack = new AsyncDisposableStack();
  const { tables, addPod, removePod } = await start(stack);
  await addPod();
  await expect.poll(() => tables.get("table bridge k8sd-sources"), soon).toContain('iifname vmap { "veth1" : goto');
  const own = ["ether saddr != 0a:58:0a:01:00:05", "ip saddr 10.1.0.5 accept", "ip6 saddr fe80::858:aff:fe01:5 accept"];
  for (const rule of own) expect(tables.get("table bridge k8sd-sources")).toContain(rule);
  await removePod();
  await expect.poll(() => tables.size, soon).toBe(0);
});

test("drops unencrypted packets of Pods once all nodes encrypt, and nothing after it is switched off", async () => {
  await using stack = new AsyncDisposableStack();
  const { controller, tables, addPod, switchOff } = await start(stack);
  controller.setEncryption("preparing");
  await addPod();
  await expect.poll(() => [...tables.keys()], soon).toEqual(["table bridge k8sd-sources"]);
  controller.setEncryption("on");
  await expect
    .poll(() => tables.get("table inet k8sd-unencrypted"), soon)
    .toContain("ip saddr 10.1.0.0/16 counter drop");
  switchOff();
  await expect.poll(() => tables.size, soon).toBe(0);
});

test("reports a machine without nftables in a note", async () => {
  await using stack = new AsyncDisposableStack();
  const { notices, addPod, switchOff } = await start(stack, new AppError("not-found", "cannot run nft"));
  await addPod();
  const message = expect.stringContaining("Install the package nftables.");
  await expect.poll(notices.all, soon).toMatchObject([{ name: "SpoofingPrevented", harmless: true, message }]);
  switchOff();
  await expect.poll(notices.all, soon).toEqual([]);
});

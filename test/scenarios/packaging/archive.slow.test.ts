import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { packageRelease } from "../../../packaging/archive/package.ts";
import { becomesReady, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { scanHost } from "../../hosts/scan.ts";
import type { Host } from "../../hosts/types.ts";
import { stagedForTests } from "../../stage.ts";
import { featureMessages } from "../features/visitor.ts";
import {
  createInstallHost,
  type InstallHost,
  packageMs,
  servesPage,
  startWeb,
  type Untouched,
  uninstallsWithoutTrace,
  unpack,
  untouched,
} from "./install-host.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const packages = "/mnt/packages";

describe.skipIf(reason !== undefined)("the release archive on a machine without internet access", () => {
  let out: string;
  let machine: InstallHost;
  let host: Host;
  let before: Untouched;
  let installer: string;
  let container: () => Promise<string>;

  const install = (...argv: string[]) => host.tryRun([installer, ...argv], { timeoutMs: 300_000 });

  beforeAll(async () => {
    const images = ["coredns", "metrics-server", "local-path-provisioner", "busybox"] as const;
    const staged = await stagedForTests({ images });
    out = await mkdtemp(join(tmpdir(), "k8sd-archive-"));
    const archive = await packageRelease({ out, images: staged.images, compression: 1, report: console.error });
    machine = await createInstallHost(staged, { binds: [{ from: out, to: packages, readOnly: true }] });
    host = machine.host;
    await host.run("ip", "route", "del", "default");
    before = await untouched(machine);
    installer = await unpack(host, join(packages, basename(archive)));
  }, packageMs);
  afterAll(async () => {
    await machine?.[Symbol.asyncDispose]();
    if (out !== undefined) await rm(out, { recursive: true, force: true });
  });

  test("tells whether it can be installed, and changes nothing", async () => {
    const unpacked = await host.snapshot();
    const { exitCode, stdout, stderr } = await install("--check");
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
    expect(stdout).toContain(`This machine can be a node, with the address ${host.address}:6400.`);
    expect(await scanHost(host, unpacked)).toEqual([]);
  });

  test("refuses a machine with another Kubernetes, and says what to do", async () => {
    const unit = "/etc/systemd/system/k3s.service";
    await host.writeFile(unit, "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n");
    await host.run("systemctl", "enable", "--now", "k3s");
    const { exitCode, stderr } = await install();
    expect(exitCode).toBe(1);
    expect(stderr).toContain("another Kubernetes is installed, with the service k3s. Uninstall it first.");
    await host.run("systemctl", "disable", "--now", "k3s");
    await host.run("rm", unit);
    await host.run("systemctl", "daemon-reload");
    expect((await host.tryRun(["ls", "/snap"])).exitCode).not.toBe(0);
  });

  test("gives a Ready node, whose features run from the images inside", async () => {
    const { exitCode, stdout, stderr } = await install();
    expect(exitCode, stderr).toBe(0);
    expect(stdout).toContain("sudo k8s bootstrap");
    const bootstrapped = await k8s(host, ["bootstrap", "--timeout", "4m"]);
    expect(bootstrapped.exitCode, bootstrapped.stderr).toBe(0);
    await becomesReady(host);
    expect(await kubectl(host, "get", "nodes")).toMatch(/ Ready /);
    container = await startWeb(host);
    await servesPage(host);
    const features = () => featureMessages(host, "dns", "local-storage", "metrics-server");
    const enabled = expect.stringMatching(/^enabled/);
    await expect.poll(features, { timeout: 300_000, interval: 1_000 }).toEqual([enabled, enabled, enabled]);
  });

  test("is upgraded while a Pod runs", async () => {
    const before = await container();
    await host.run("sed", "-i", "s/^revision=.*/revision=next/", join(dirname(installer), "release"));
    const { exitCode, stdout, stderr } = await install();
    expect(exitCode, stderr).toBe(0);
    expect(stdout).toContain("Restarting the programs of Kubernetes.");
    await becomesReady(host);
    expect((await host.run("ls", "/snap/k8s")).stdout.trim().split("\n")).toEqual(["current", "directories", "next"]);
    expect(await container()).toBe(before);
  });

  test("is uninstalled without a trace", () => uninstallsWithoutTrace(machine, before));
});

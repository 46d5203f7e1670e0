import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { packageDebian } from "../../../packaging/archive/debian.ts";
import { packageRelease } from "../../../packaging/archive/package.ts";
import { becomesReady, bootstrap, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { scanHost } from "../../hosts/scan.ts";
import type { Host, HostSnapshot } from "../../hosts/types.ts";
import { stagedForTests } from "../../stage.ts";
import { createInstallHost, type InstallHost, installDependencies, ofApt, startWeb } from "./install-host.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const packages = "/mnt/packages";

describe.skipIf(reason !== undefined)("the Debian package", () => {
  let out: string;
  let machine: InstallHost;
  let host: Host;
  let before: HostSnapshot;
  let programs: string;
  let first: string;
  let second: string;

  const apt = (...argv: string[]) =>
    host.tryRun(["apt-get", "--yes", ...argv], { timeoutMs: 300_000, env: { DEBIAN_FRONTEND: "noninteractive" } });

  beforeAll(async () => {
    const staged = await stagedForTests();
    out = await mkdtemp(join(tmpdir(), "k8sd-debian-"));
    const file = await packageRelease({
      out,
      format: "deb",
      images: staged.images,
      compression: 0,
      report: console.error,
    });
    first = join(packages, basename(file));
    const architecture = basename(file, ".deb").split("_")[2] ?? "";
    const tree = join(out, basename(file, ".deb").replace(/_(.*)_/, "-$1-linux-"));
    const release = join(tree, "release");
    await writeFile(release, (await readFile(release, "utf8")).replace(/^revision=.*/m, "revision=next"));
    await packageDebian(join(out, "next.deb"), { tree, version: "100.0.0", architecture, compression: 0 });
    second = join(packages, "next.deb");

    machine = await createInstallHost(staged, { binds: [{ from: out, to: packages, readOnly: true }] });
    host = machine.host;
    const { stdout } = await host.run("dpkg-deb", "--field", first, "Depends");
    const names = stdout.split(",").map((each) => each.trim().split(" ")[0] ?? "");
    await installDependencies(host, names);
    before = await host.snapshot();
    programs = await machine.traces();
  });
  afterAll(async () => {
    await machine?.[Symbol.asyncDispose]();
    if (out !== undefined) await rm(out, { recursive: true, force: true });
  });

  test("gives a Ready node", async () => {
    const { exitCode, stdout, stderr } = await apt("install", first);
    expect(exitCode, `${stdout}${stderr}`).toBe(0);
    await bootstrap(host);
    await becomesReady(host);
    expect(await kubectl(host, "get", "nodes")).toMatch(/ Ready /);
  });

  test("is upgraded while a Pod runs", async () => {
    const container = await startWeb(host);
    const before = await container();
    const { exitCode, stdout, stderr } = await apt("install", second);
    expect(exitCode, `${stdout}${stderr}`).toBe(0);
    await becomesReady(host);
    expect((await host.run("readlink", "/snap/k8s/current")).stdout).toBe("next\n");
    expect(await container()).toBe(before);
  });

  test("is removed without a trace", async () => {
    await host.run("rm", "-rf", "/root/.kube");
    const { exitCode, stdout, stderr } = await apt("remove", "k8sd");
    expect(exitCode, `${stdout}${stderr}`).toBe(0);
    // Nothing is left to purge.
    expect((await host.tryRun(["dpkg", "--status", "k8sd"])).exitCode).toBe(1);
    // The kernel removes interfaces with a delay.
    const left = async () => (await scanHost(host, before)).filter((line) => !ofApt.test(line));
    await expect.poll(left, { timeout: 60_000, interval: 2_000 }).toEqual([]);
    expect(await machine.traces()).toBe(programs);
  });
});

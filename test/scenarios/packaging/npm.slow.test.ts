import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { execa } from "execa";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { stagedForTests } from "../../stage.ts";
import {
  createInstallHost,
  giveImages,
  type InstallHost,
  packageMs,
  servesPage,
  startWeb,
  type Untouched,
  uninstallsWithoutTrace,
  untouched,
} from "./install-host.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const repository = resolve(import.meta.dirname, "../../..");
const packages = "/mnt/packages";

const npm = async (host: Host, ...argv: string[]) => {
  const { exitCode, stderr } = await host.tryRun(["npm", ...argv], { timeoutMs: 600_000 });
  expect(exitCode, stderr).toBe(0);
};

const sources = {
  async "an archive of npm pack"(host: Host, out: string) {
    const { stdout } = await execa("npm", ["pack", "--pack-destination", out], { cwd: repository });
    const archive = join(packages, stdout.trim().split("\n").at(-1) ?? "");
    await npm(host, "install", "--global", "--omit=optional", "--offline", archive);
  },
  /** npm needs its registry to prepare a clone, and a host has none. */
  async "a git URL"(host: Host, out: string) {
    const options = ["--global", "--omit=optional", "--prefix", join(out, "global")];
    await execa("npm", ["install", ...options, `git+file://${repository}`]);
    await host.run("cp", "-a", `${join(packages, "global")}/.`, "/usr");
  },
};

describe.skipIf(reason !== undefined).each(Object.entries(sources))("%s", (_source, installPackage) => {
  let out: string;
  let machine: InstallHost;
  let host: Host;
  let before: Untouched;

  beforeAll(async () => {
    const staged = await stagedForTests();
    out = await mkdtemp(join(tmpdir(), "k8sd-npm-"));
    machine = await createInstallHost(staged, { binds: [{ from: out, to: packages }] });
    host = machine.host;
    before = await untouched(machine);
    await giveImages(host, staged);
    await installPackage(host, out);
  }, packageMs);
  afterAll(async () => {
    await machine?.[Symbol.asyncDispose]();
    if (out !== undefined) await rm(out, { recursive: true, force: true });
  });

  test("brings the command k8s, which says what to do first", async () => {
    expect(await host.tryRun(["k8s", "status"])).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("Run 'sudo k8s install'"),
    });
    expect(await host.tryRun(["k8s", "install", "--check"], { timeoutMs: 300_000 })).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining("This machine can be a node"),
    });
  });

  test("gives a Ready node", async () => {
    const { exitCode, stderr } = await host.tryRun(["k8s", "install"], { timeoutMs: 600_000 });
    expect(exitCode, stderr).toBe(0);
    await bootstrap(host);
    await becomesReady(host);
    await startWeb(host);
    await servesPage(host);
  });

  test("is uninstalled without a trace", () => uninstallsWithoutTrace(machine, before));
});

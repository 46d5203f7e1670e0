import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { packSnap } from "../../../packaging/snap/pack.ts";
import { unpackSnapd } from "../../../packaging/snap/snapd.ts";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { scanHost } from "../../hosts/scan.ts";
import type { HostSnapshot } from "../../hosts/types.ts";
import { createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { securityCheck } from "../security/check.ts";
import { giveImages, servesPage, startWeb } from "./install-host.ts";
import { createSnapHost, prepareSnapd, type SnapHost } from "./snap-host.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const packages = "/mnt/packages";
const configurations = "/var/snap/k8s/common/etc/configurations";
/** snapd's own records, and the directories that it makes for the commands of any snap. */
const ofSnapd = /^. file (\/var\/(lib|cache)\/snapd|\/run\/(snapd|mount)|\/root\/snap|\/snap\/bin d)/;
/** snapd asks it at its start, and it ends when it is idle. */
const ofTimedated = "- process systemd-timedat";

describe.skipIf(reason !== undefined)("the snap", () => {
  const open = new AsyncDisposableStack();
  let first: string;
  let second: string;
  let broken: string;
  const untouched = new Map<SnapHost, HostSnapshot>();
  let a: SnapHost;
  let b: SnapHost;

  const snap = async ({ node }: SnapHost, ...argv: string[]): Promise<string> => {
    const { exitCode, stdout, stderr } = await node.tryRun(["snap", ...argv], { timeoutMs: 300_000 });
    if (exitCode !== 0)
      throw new Error(`snap ${argv.join(" ")}: ${stdout}${stderr}\n${(await node.tryRun(["snap", "changes"])).stdout}`);
    return stdout;
  };
  const install = (host: SnapHost, file: string) => snap(host, "install", "--classic", "--dangerous", file);
  const revision = async ({ host }: SnapHost) => (await host.run("readlink", "/snap/k8s/current")).stdout.trim();

  beforeAll(async () => {
    const report = (line: string) => console.error(line);
    const staged = await stagedForTests();
    const out = await mkdtemp(join(tmpdir(), "k8sd-snap-"));
    open.defer(() => rm(out, { recursive: true, force: true }));
    first = join(packages, basename(await packSnap({ out, compress: false, report })));
    second = join(packages, basename(await packSnap({ out, version: "0.2.0", compress: false, report })));
    const also = [{ to: "lib/k8sd.js", content: "process.exit(1);\n" }];
    broken = join(packages, basename(await packSnap({ out, version: "0.1.1", compress: false, also, report })));
    const snapd = open.use(await prepareSnapd(await unpackSnapd(report)));
    const network = open.use(await createNodeNetwork(staged));
    const create = async (name: string): Promise<SnapHost> => {
      const binds = [{ from: out, to: packages, readOnly: true }];
      const created = await createSnapHost(name, { staged, network, snapd, binds });
      open.use(created.host);
      untouched.set(created, await created.host.snapshot());
      return created;
    };
    [a, b] = await Promise.all([create("a"), create("b")]);
    for (const { host } of [a, b]) await giveImages(host, staged);
  });
  afterAll(() => open.disposeAsync());

  test("gives a Ready node, also with the DISA STIG settings", async () => {
    await install(a, first);
    await a.host.run("/snap/k8s/current/k8s/hack/init.sh");
    const settings = parse(await a.host.readFile(`${configurations}/disa-stig/bootstrap.yaml`));
    // The host has no images for the features.
    await bootstrap(a.node, stringify({ ...settings, "cluster-config": { network: { enabled: true } } }));
    await becomesReady(a.node);
    expect(await kubectl(a.node, "get", "nodes")).toMatch(/ Ready /);
    expect((await a.host.run("stat", "-c", "%a", "/var/log/kubernetes/audit.log")).stdout).toBe("600\n");
    expect((await securityCheck(a.node)).failed).toEqual(["1.2.30"]);
  });

  test("joins another host, also when it was refreshed before", async () => {
    await install(b, first);
    await install(b, first);
    expect(await revision(b)).toBe("x2");
    await joins(b.node, "b", await joinToken(a.node, "b", "--worker"));
    await becomesReady(b.node);
    expect((await kubectl(a.node, "get", "nodes")).match(/ Ready /g)).toHaveLength(2);
  });

  test("is refreshed and reverted while a Pod runs", async () => {
    const container = await startWeb(a.node);
    const id = await container();
    await servesPage(a.node);
    await install(a, second);
    expect(await revision(a)).toBe("x2");
    expect(await snap(a, "list", "k8s")).toContain(" 0.2.0 ");
    await becomesReady(a.node);
    expect(await container()).toBe(id);

    await snap(a, "revert", "k8s");
    expect(await revision(a)).toBe("x1");
    await becomesReady(a.node);
    expect(await container()).toBe(id);
    expect(await kubectl(a.node, "exec", "web", "--", "echo", "works")).toBe("works\n");
  });

  const installer = "/snap/k8s/current/install.sh";
  async function upgradeTo(file: string, version: string) {
    for (const { host } of [a, b]) await host.run(installer, "--stage", file);
    const plan = { exitCode: 0, stdout: expect.stringContaining(version), stderr: "" };
    await expect.poll(() => k8s(a.node, ["upgrade", "plan"]), { interval: 2_000 }).toMatchObject(plan);
    return k8s(a.node, ["upgrade", "apply", "--no-snapshot"], { timeoutMs: 540_000 });
  }

  test("refuses to stage a file that is no other snap of k8s", async () => {
    const refusal = async (file: string) => (await a.host.tryRun([installer, "--stage", file])).stderr;
    expect(await refusal("/etc/hosts")).toContain("/etc/hosts cannot be unpacked");
    expect(await refusal("/mnt/snaps/core22_1_all.snap")).toContain("is no snap of k8s");
    expect(await refusal(first)).toContain("this release is in use already");
    expect((await a.host.run("ls", "-A", "/var/snap/k8s/common/releases")).stdout).toBe("");
  });

  test("returns to the revision before when the k8sd of an upgrade does not start", async () => {
    const { stderr } = await upgradeTo(broken, "0.1.1");
    expect(stderr).toContain("a: k8sd 0.1.1 does not start. The release before it, x1, runs again");
    expect([await revision(a), await revision(b)]).toEqual(["x1", "x2"]);
  });

  test("is upgraded on all nodes by 'k8s upgrade', while a Pod runs", async () => {
    const { exitCode, stderr } = await upgradeTo(second, "0.2.0");
    expect(exitCode, stderr).toBe(0);
    for (const each of [a, b]) expect(await snap(each, "list", "k8s")).toContain(" 0.2.0 ");
    expect(await kubectl(a.node, "get", "pod/web", "-o", "jsonpath={..restartCount}")).toBe("0");
    await expect.poll(() => kubectl(a.node, "get", "upgrades"), { interval: 2_000 }).toContain("Completed");
  });

  test("leaves its cluster when it is removed", async () => {
    await snap(b, "remove", "--purge", "k8s");
    expect(await kubectl(a.node, "get", "nodes", "-o", "name"), await snap(b, "tasks", "--last=remove")).toBe(
      "node/a\n",
    );
    expect((await k8s(a.node, ["status", "--nodes"])).stdout).not.toContain(b.host.address);
  });

  test("leaves nothing on the machines", async () => {
    await snap(a, "remove", "--purge", "k8s");
    // The audit log of the DISA STIG settings belongs to the administrator.
    await a.host.run("rm", "-rf", "/root/.kube", "/var/log/kubernetes");
    // So do the image archives, which the hook has moved out of snapd's way.
    for (const { host } of [a, b]) await host.run("sh", "-ec", "ls /var/lib/k8sd/*/images/*.tar; rm -r /var/lib/k8sd");
    const left = async () => {
      const found = await Promise.all([...untouched].map(([{ host }, before]) => scanHost(host, before)));
      return found.map((lines) => lines.filter((line) => !ofSnapd.test(line) && line !== ofTimedated));
    };
    await expect.poll(left, { timeout: 40_000, interval: 2_000 }).toEqual([[], []]);
  });
});

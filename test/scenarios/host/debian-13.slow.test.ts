import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { packageRelease } from "../../../packaging/archive/package.ts";
import { becomesReady, bootstrap } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createHost } from "../../hosts/host.ts";
import { createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import {
  createInstallHost,
  type InstallHost,
  packageMs,
  type Untouched,
  uninstallsWithoutTrace,
  unpack,
  untouched,
} from "../packaging/install-host.ts";
import { shareCluster, sharedCluster } from "../shared-cluster.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("two machines with Debian 13", () => {
  const stack = new AsyncDisposableStack();
  const machines: { readonly machine: InstallHost; readonly before: Untouched }[] = [];
  let archive: string;

  beforeAll(async () => {
    const staged = await stagedForTests();
    const out = stack.use(await mkdtempDisposable(join(tmpdir(), "k8sd-archive-"))).path;
    const packed = await packageRelease({ out, images: staged.images, compression: 1, report: console.error });
    archive = join("/mnt/packages", basename(packed));
    const network = stack.use(await createNodeNetwork(staged));
    const binds = [{ from: out, to: "/mnt/packages", readOnly: true }];
    const create = async (name: string) => {
      const machine = stack.use(await createInstallHost(staged, { system: "debian-13", name, network, binds }));
      machines.push({ machine, before: await untouched(machine) });
      return machine.host;
    };
    const client = stack.use(await createHost({ network, name: "client", systemd: false }));
    shareCluster({ founder: await create("n1"), worker: await create("w1"), client });
  }, packageMs);
  afterEach(({ task }) => {
    if (task.result?.state === "fail") for (const { machine } of machines) machine.host.markFailed();
  });
  afterAll(() => stack.disposeAsync());

  test("have that system's own systemd and firewall programs", async () => {
    const script = "cat /etc/debian_version; systemctl show -P Version; nft --version; iptables --version";
    const { stdout } = await sharedCluster().founder.run("sh", "-ec", script);
    expect(stdout).toMatch(/^13\..*\n257.*\nnftables v1\.1\..*\niptables v1\.8\.11 /);
  });

  test("form a cluster after install.sh", async () => {
    const { founder, worker } = sharedCluster();
    for (const host of [founder, worker]) {
      const { exitCode, stderr } = await host.tryRun([await unpack(host, archive)], { timeoutMs: 300_000 });
      expect(exitCode, stderr).toBe(0);
    }
    await bootstrap(founder);
    await joins(worker, "w1", await joinToken(founder, "--worker"));
    for (const host of [founder, worker]) await becomesReady(host);
  });

  describe("in the Pod network", async () => {
    await import("../network/pods.shared.ts");
    await import("../network/policies.shared.ts");
  });

  test("are uninstalled without a trace", async () => {
    // The test of policies wrote it.
    await sharedCluster().founder.run("rm", "-f", "/root/policy.yaml");
    for (const { machine, before } of machines.toReversed()) await uninstallsWithoutTrace(machine, before);
  });
});

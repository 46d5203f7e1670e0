import { mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { packageRelease } from "../../packaging/archive/package.ts";
import { becomesReady, bootstrap } from "../expect-node.ts";
import { hostsUnavailable } from "../hosts/available.ts";
import { scanHost, takeSnapshot } from "../hosts/scan.ts";
import { createNodeNetwork } from "../node.ts";
import { ofApt, servesPage, startWeb } from "../scenarios/packaging/install-host.ts";
import { stagedForTests } from "../stage.ts";
import { prepareMachines } from "./staged-machines.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** Threads of the kernel and workers of udev come and go, and the scan itself makes systemd mount binfmt_misc. */
const ofKernel = /^. process (kworker|ext4lazyinit|\(udev-worker\))|^. file \/run\/udev\/|binfmt_misc/;

test.skipIf(reason !== undefined)(
  "the Debian package makes a node of an empty machine, and leaves no trace",
  async () => {
    const staged = await stagedForTests();
    await using network = await createNodeNetwork(staged);
    const [out, drive] = [join(network.dir, "packages"), join(network.dir, "drive")];
    const file = await packageRelease({
      out,
      format: "deb",
      images: staged.images,
      compression: 0,
      report: console.error,
    });
    await mkdir(drive);
    await rename(file, join(drive, "k8sd.deb"));
    const machines = await prepareMachines({ ...staged, snap: drive }, network, new AbortController().signal);
    await using machine = await machines.empty("a");
    const apt = async (...argv: string[]) => {
      const { exitCode, stdout, stderr } = await machine.tryRun(["apt-get", "--yes", ...argv], { timeoutMs: 600_000 });
      expect(exitCode, `${stdout}${stderr}`).toBe(0);
    };
    const snapshot = () => takeSnapshot(machine.tryRun);
    await machine.run("sh", "-ec", "systemctl stop '*.timer'; udevadm settle");
    const before = await snapshot();

    await apt("install", "/media/k8sd.deb");
    await bootstrap(machine);
    await becomesReady(machine);
    await startWeb(machine);
    await servesPage(machine);

    await apt("remove", "k8sd");
    await machine.run("rm", "-rf", "/root/.kube");
    const left = async () =>
      (await scanHost({ snapshot }, before)).filter((line) => !ofApt.test(line) && !ofKernel.test(line));
    await expect.poll(left, { timeout: 90_000, interval: 2_000 }).toEqual([]);
  },
);

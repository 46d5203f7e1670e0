import { copyFile, mkdir, mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { packageRelease } from "../../../packaging/archive/package.ts";
import { kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNodeNetwork } from "../../node.ts";
import { type Staged, stagedForTests } from "../../stage.ts";
import { giveImages, packageMs, servesPage, startWeb } from "../packaging/install-host.ts";
import { stageRelease } from "../upgrade/release-host.ts";
import { createServer, type } from "./reader.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const [readme, install, nodes, backup, recover] = [
  "README.md",
  "docs/install.md",
  "docs/nodes.md",
  "docs/backup.md",
  "docs/recover.md",
] as const;

/** Advice of docs/install.md for slow machines. */
const patient = "--timeout 5m";

describe.skipIf(reason !== undefined)("a reader of the manual", () => {
  let out: string;
  let staged: Staged;
  let archive: string;
  let network: Network;
  let first: Host;
  let second: Host;
  let worker: Host;
  let spare: Host;
  const hosts = () => [first, second, worker, spare];

  const tokenIn = (output: string) => /[\w+/=-]{60,}/.exec(output)?.[0] ?? output;
  const lastFile = async (host: Host, directory: string) =>
    join(directory, (await readdir(join(host.root, directory))).toSorted().at(-1) ?? "");

  beforeAll(async () => {
    staged = await stagedForTests({ images: ["coredns", "metrics-server", "local-path-provisioner", "busybox"] });
    out = await mkdtemp(join(tmpdir(), "k8sd-manual-"));
    archive = await packageRelease({ out, images: staged.images, compression: 1, report: console.error });
    network = await createNodeNetwork(staged);
    const create = (name: string) => createServer({ name, network, usrLayers: staged.usrLayers.slice(-1) });
    first = await create("first");
    second = await create("second");
    worker = await create("worker");
    spare = await create("spare");
  }, packageMs);
  afterAll(async () => {
    await Promise.all(hosts().map((host) => host?.[Symbol.asyncDispose]()));
    await network?.[Symbol.asyncDispose]();
    if (out !== undefined) await rm(out, { recursive: true, force: true });
  });

  test("installs k8sd", async () => {
    await copyFile(archive, join(first.root, "root", basename(archive)));
    await type(first, install, "tar -xzf k8sd-*-linux-*.tar.gz");
    expect(await type(first, install, "sudo k8sd-*-linux-*/install.sh --check")).toContain("can be a node");
    await type(first, readme, "sudo k8sd-*/install.sh");
    await type(first, install, "rm -r k8sd-*-linux-*");
    // The same on the others, without copies of the archive.
    for (const host of [second, worker, spare]) {
      await giveImages(host, staged);
      await stageRelease(host, staged.snap, "0.1.0");
      expect((await host.tryRun(["/snap/k8s/0.1.0/install.sh"], { timeoutMs: 600_000 })).exitCode).toBe(0);
    }
  });

  test("creates a cluster", async () => {
    await type(first, readme, "sudo k8s bootstrap", {}, patient);
    await type(first, install, "sudo k8s status --wait-ready");
    expect(await type(first, install, "sudo k8s kubectl get nodes")).toMatch(/first +Ready/);
    await type(first, readme, "sudo k8s kubectl get pods -A");
    await startWeb(first);
    await servesPage(first);
  });

  test("uses kubectl on another machine", async () => {
    const file = "(umask 077; sudo k8s config --server https://10.0.0.5:6443 > kubeconfig)";
    await type(first, install, file, { "10.0.0.5": first.address });
    await copyFile(join(first.root, "root/kubeconfig"), join(spare.root, "root/kubeconfig"));
    const program = "/snap/k8s/current/bin/kubectl";
    const { stdout } = await spare.run(program, "--kubeconfig=/root/kubeconfig", "get", "nodes");
    expect(stdout).toMatch(/first +Ready/);
  });

  test("adds a worker and a control plane", async () => {
    const forWorker = tokenIn(await type(first, nodes, "sudo k8s get-join-token --worker"));
    await type(worker, nodes, "sudo k8s join-cluster TOKEN", { TOKEN: forWorker }, patient);
    const forSecond = tokenIn(await type(first, nodes, "sudo k8s get-join-token second"));
    await type(second, nodes, "sudo k8s join-cluster TOKEN --name second", { TOKEN: forSecond }, patient);
    await type(second, install, "sudo k8s status --wait-ready");
    expect(await type(second, readme, "sudo k8s status")).toContain("ready");
  });

  test("saves a snapshot", async () => {
    await mkdir(join(first.root, "media/usb"), { recursive: true });
    await type(first, backup, "sudo k8s snapshot key --out /media/usb/cluster.key");
    await type(first, backup, "sudo k8s snapshot save");
    await type(first, backup, "sudo k8s snapshot save --directory /mnt/backup --keep 14");
    await type(first, backup, "sudo k8s snapshot list --directory /mnt/backup");
  });

  test("recovers a cluster that has lost a control plane", async () => {
    await second.cutPower();
    await type(first, recover, "sudo k8s recover");
    await type(first, install, "sudo k8s status --wait-ready");
    await type(first, recover, "sudo k8s remove-node NAME --force", { NAME: "second" });
    await servesPage(first);
  });

  test("restores the cluster on a new machine", async () => {
    const file = await lastFile(first, "mnt/backup");
    await copyFile(join(first.root, file), join(spare.root, "root/snapshot"));
    await copyFile(join(first.root, "media/usb/cluster.key"), join(spare.root, "root/cluster.key"));
    await first.cutPower();
    await type(spare, backup, "sudo k8s snapshot restore FILE --key-file cluster.key", { FILE: "snapshot" });
    await type(spare, install, "sudo k8s status --wait-ready");
    const peer = { "OLD-NAME": "first", "NEW-ADDRESS": spare.address };
    await type(worker, backup, "sudo k8s set-address --peer OLD-NAME=NEW-ADDRESS", peer);
    await expect.poll(() => kubectl(spare, "get", "nodes")).toMatch(/worker +Ready/);
    await expect.poll(() => kubectl(spare, "get", "nodes", "-o", "name")).not.toContain("node/first");
  });

  test("uninstalls k8sd", async () => {
    for (const host of [worker, spare]) await type(host, install, "sudo /snap/k8s/current/uninstall.sh");
  });
});

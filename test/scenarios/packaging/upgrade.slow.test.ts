import { copyFile, mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { packageRelease } from "../../../packaging/archive/package.ts";
import { becomesReady, bootstrap, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { fetches, fieldOf, startPod } from "../membership/join/pods.ts";
import { createInstallHost, giveImages, type InstallHost, packageMs, unpack } from "./install-host.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const packages = "/mnt/packages";
/** The archive of an earlier release. By default, one of this release with the Kubernetes of the minor version before. */
const earlierArchive = process.env.K8SD_EARLIER_ARCHIVE;

/**
 * Lets a Pod send ten echo requests a second.
 * @returns counts the requests so far, and lists the numbers of those without a reply
 */
async function startPings(via: Host, pod: string, address: string) {
  const inPod = (script: string) => kubectl(via, "exec", pod, "--", "sh", "-c", script);
  const replies = async () =>
    [...(await inPod("cat /www/pings")).matchAll(/seq=(\d+) /g)].map(([, seq]) => Number(seq));
  /** A reply after this moment proves that no loss is still going on. */
  const nextReply = async () => {
    const { length } = await replies();
    await expect.poll(async () => (await replies()).length).toBeGreaterThan(length);
  };
  await inPod(`: >/www/pings; busybox ping -i 0.1 ${address} >>/www/pings 2>&1 </dev/null &`);
  await nextReply();
  return async () => {
    await nextReply();
    const answered = new Set(await replies());
    const sent = Math.max(...answered) + 1;
    return { sent, lost: Array.from({ length: sent }, (_, seq) => seq).filter((seq) => !answered.has(seq)) };
  };
}

describe.skipIf(reason !== undefined)("a control plane and a worker with the archive before", () => {
  let out: string;
  let network: Network;
  let machines: readonly InstallHost[] = [];
  let n1: Host;
  let w1: Host;

  const install = async (host: Host, release: "earlier" | "today") => {
    const installer = await unpack(host, join(packages, `${release}.tar`));
    return host.tryRun([installer], { timeoutMs: 1_200_000 });
  };
  const list = (what: string, path: string) => kubectl(n1, "get", what, "-o", `jsonpath={.items[*].status.${path}}`);
  const kubelets = async () => (await list("nodes", "nodeInfo.kubeletVersion")).split(" ");
  const containers = () => list("pods", "containerStatuses[*].containerID");
  const released = async (host: Host) => (await host.run("readlink", "/snap/k8s/current")).stdout;

  beforeAll(async () => {
    const staged = await stagedForTests();
    out = await mkdtemp(join(tmpdir(), "k8sd-upgrade-"));
    for (const name of ["earlier", "today"]) {
      const options = name === "earlier" ? { also: ["kubernetes-1.36", "containerd-2.1"] } : {};
      await mkdir(join(out, name));
      const archive =
        (name === "earlier" ? earlierArchive : undefined) ??
        (await packageRelease({ out: join(out, name), compression: 1, report: console.error, ...options }));
      await copyFile(archive, join(out, `${name}.tar`));
      await rm(join(out, name), { recursive: true });
    }
    network = await createNodeNetwork(staged);
    const binds = [{ from: out, to: packages, readOnly: true }];
    machines = [
      await createInstallHost(staged, { name: "n1", network, binds }),
      await createInstallHost(staged, { name: "w1", network, binds }),
    ];
    [n1, w1] = machines.map(({ host }) => host) as [Host, Host];
    for (const host of [n1, w1]) {
      await giveImages(host, staged);
      const { exitCode, stderr } = await install(host, "earlier");
      expect(exitCode, stderr).toBe(0);
    }
    await bootstrap(n1);
    await joins(w1, "w1", await joinToken(n1, "w1", "--worker"));
    for (const host of [n1, w1]) await becomesReady(host);
    for (const name of ["n1", "w1"]) await startPod(n1, `web-${name}`, name);
  }, packageMs);
  afterAll(async () => {
    await Promise.all(machines.map((machine) => machine[Symbol.asyncDispose]()));
    await network?.[Symbol.asyncDispose]();
    if (out !== undefined) await rm(out, { recursive: true, force: true });
  });

  test("are upgraded one after the other while their Pods run, and no packet between them is lost", async () => {
    const before = { kubelets: await kubelets(), containers: await containers() };
    const address = await fieldOf(n1, "pod", "web-w1", ".status.podIP");
    await fetches(n1, "web-n1", address, "web-w1");
    const countPings = await startPings(n1, "web-n1", address);
    for (const host of [n1, w1]) {
      const earlier = await released(host);
      const { exitCode, stderr } = await install(host, "today");
      expect(exitCode, stderr).toBe(0);
      expect(await released(host)).not.toBe(earlier);
      await becomesReady(host);
    }
    const version = (await n1.run("/snap/k8s/current/bin/kubelet", "--version")).stdout.trim().split(" ").at(-1);
    await expect.poll(kubelets).toEqual([version, version]);
    // An earlier release of k8sd may have the same Kubernetes.
    if (earlierArchive === undefined) expect(before.kubelets).not.toContain(version);
    expect(await containers()).toBe(before.containers);
    const { sent, lost } = await countPings();
    console.log(`${lost.length} of ${sent} packets were lost during the upgrade`);
    expect(lost).toEqual([]);
  });

  test(
    "run either release completely after somebody has installed the earlier one again",
    async () => {
      const before = { release: await released(n1), containers: await containers() };
      const { exitCode, stderr } = await install(n1, "earlier");
      expect((await released(n1)) === before.release, stderr).toBe(exitCode !== 0);
      await becomesReady(n1);
      expect(await containers()).toBe(before.containers);
      await startPod(n1, "web-later", "n1");
    },
    packageMs,
  );
});

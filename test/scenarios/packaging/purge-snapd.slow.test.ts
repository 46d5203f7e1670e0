import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNodeNetwork, waitForDaemon } from "../../node.ts";
import { type Staged, stagedForTests } from "../../stage.ts";
import { createReleaseHost, stageRelease } from "../upgrade/release-host.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const common = "/var/snap/k8s/common";
const volumes = `${common}/default-storage`;
const datastore = `${common}/var/lib/k8s-datastore`;
const within = { timeout: 180_000, interval: 1_000 };

/** Adds its name to a file at each start. Its volume is of the kind that local-storage creates. */
const ledger = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "ledger-0" },
  spec: {
    terminationGracePeriodSeconds: 1,
    containers: [
      {
        name: "shell",
        image: webImage,
        imagePullPolicy: "IfNotPresent",
        command: ["sh", "-c", "hostname >>/data/names; exec sleep 36000"],
        volumeMounts: [{ name: "data", mountPath: "/data" }],
      },
    ],
    volumes: [{ name: "data", hostPath: { path: `${volumes}/pvc-2`, type: "DirectoryOrCreate" } }],
  },
};

/** A stand-in for the end of snapd's removal script, which fails like it when a directory cannot be deleted. */
const purgeSnapd = "rm -rf /snap/bin; rm -rf /snap; rm -rf /var/snap";

describe.skipIf(reason !== undefined)("a node in /snap and /var/snap, with a volume and a data disk", () => {
  let staged: Staged;
  let network: Network;
  let host: Host;
  const sh = async (script: string) => (await host.run("sh", "-ec", script)).stdout;
  const inPod = async (script: string) =>
    (await k8s(host, ["kubectl", "exec", "ledger-0", "--", "sh", "-c", script])).stdout;
  const links = async () => (await host.tryRun(["realpath", "-e", "/snap/k8s", "/var/snap/k8s"])).stdout;
  const container = () =>
    kubectl(host, "get", "pod/ledger-0", "-o", "jsonpath={.status.containerStatuses[0].containerID}");

  beforeAll(async () => {
    staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    host = await createReleaseHost({ name: "n1", staged, network, version: "0.1.0", inSnapDirectories: true });
    await sh(`mkdir -p /srv/disk ${datastore}
      echo '/srv/disk ${datastore} none bind 0 0' >>/etc/fstab; systemctl daemon-reload; mount ${datastore}`);
    const storage = { enabled: false, "local-path": volumes };
    await bootstrap(host, stringify({ "cluster-config": { network: { enabled: true }, "local-storage": storage } }));
    await host.writeFile("/root/ledger.json", JSON.stringify(ledger));
    await kubectl(host, "wait", "serviceaccount/default", "--for=create", "--timeout=110s");
    await kubectl(host, "apply", "--validate=false", "-f", "/root/ledger.json");
  });
  afterAll(async () => {
    await host?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  test("moves with an upgrade while its Pod runs", async () => {
    await expect.poll(() => inPod("cat /data/names"), within).toBe("ledger-0\n");
    const before = await container();
    await stageRelease(host, staged.snap, "0.2.0");
    const { exitCode, stdout, stderr } = await host.tryRun(["/snap/k8s/0.2.0/install.sh"], { timeoutMs: 300_000 });
    expect(exitCode, stderr).toBe(0);
    expect(await links(), stdout).toBe("/opt/k8sd\n/var/lib/k8sd\n");
    await becomesReady(host);
    await inPod("echo moved >>/data/names");
    expect([await container(), await sh(`cat ${volumes}/*/names`)]).toEqual([before, "ledger-0\nmoved\n"]);
  });

  test("survives each purge of snapd", async () => {
    const before = await container();
    for (const _time of [1, 2]) {
      await sh(purgeSnapd);
      await expect.poll(links, { timeout: 30_000 }).toBe("/opt/k8sd\n/var/lib/k8sd\n");
      await becomesReady(host);
    }
    expect([await container(), await inPod("cat /data/names")]).toEqual([before, "ledger-0\nmoved\n"]);
  });

  test("starts with its disk after a purge and a power cut", async () => {
    await sh(`systemctl stop k8sd-links.path; ${purgeSnapd}`);
    await host.cutPower();
    await host.boot();
    await waitForDaemon(host);
    await expect.poll(() => inPod("cat /data/names"), within).toBe("ledger-0\nmoved\nledger-0\n");
    await host.run("mountpoint", datastore);
  });

  test("starts with the disk that fstab names by its old path", async () => {
    await host.cutPower();
    await host.boot();
    await waitForDaemon(host);
    await host.run("mountpoint", datastore);
    const needs = await host.run("systemctl", "show", "--property=Requires", "k8s-k8s-datastore");
    expect(needs.stdout).toContain("var-lib-k8sd-common-var-lib-k8s");
    await expect.poll(() => inPod("wc -l </data/names"), within).toBe("4\n");
  });

  test("keeps and names volumes, snapshots and the disk when it is uninstalled", async () => {
    await host.run("k8s", "snapshot", "key", "--out", "/root/key");
    for (const directory of [`${common}/backups`, "/var/lib/kubelet/backups"]) {
      await host.run("k8s", "snapshot", "save", "--directory", directory);
    }
    // Like the staging directory of a CSI driver, which kubelet does not unmount when it stops.
    const staging = "/var/lib/kubelet/plugins/kubernetes.io/csi/share/globalmount";
    await sh(`mkdir -p /srv/share ${staging}; touch /srv/share/photo; mount --bind /srv/share ${staging}
      rm ${common}/images/*.tar`);
    const uninstall = ["/snap/k8s/current/uninstall.sh", "--yes"];
    const { exitCode, stdout, stderr } = await host.tryRun(uninstall, { timeoutMs: 300_000 });
    expect(exitCode, stderr).toBe(0);
    expect(stdout).toContain(`cannot delete: /var/lib/kubelet, ${volumes}.`);
    expect(stdout).toContain(`${common}/backups stays`);
    expect(stdout).toContain(`A disk stays mounted at ${datastore}.`);
    const left = await sh(`find /opt /var/lib/k8sd /var/lib/kubelet /srv ! -type d | sort
      find /etc -name '*k8s*' -o -name kubernetes -o -name containerd`);
    expect(left.trim().split("\n")).toEqual([
      "/srv/share/photo",
      expect.stringMatching(/^\/var\/lib\/k8sd\/common\/backups\/.*\.k8s-snapshot$/),
      expect.stringMatching(/^\/var\/lib\/k8sd\/common\/default-storage\/pvc-.*\/names$/),
      expect.stringMatching(/^\/var\/lib\/kubelet\/backups\/.*\.k8s-snapshot$/),
    ]);
  });
});

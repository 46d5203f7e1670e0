import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { commandsOf } from "../commands-of.ts";
import { ledgerSet } from "../features/workloads.ts";
import { fieldOf } from "../membership/join/pods.ts";
import { mountVolume, readDriverSettings, runCeph, stagedWithCeph, startCeph } from "./ceph-host.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const within = { timeout: 400_000, interval: 2_000 };
const pods = ["ledger-0", "ledger-1", "ledger-2"];

/** Stands in for the volume that Ceph's driver would create: a directory of CephFS that all nodes have mounted. */
const volumeFor = (name: string) => ({
  apiVersion: "v1",
  kind: "PersistentVolume",
  metadata: { name },
  spec: {
    storageClassName: "cephfs",
    accessModes: ["ReadWriteOnce"],
    capacity: { storage: "1Gi" },
    hostPath: { path: `/mnt/ceph/${name}`, type: "DirectoryOrCreate" },
  },
});

describe.skipIf(reason !== undefined)("the walk-through for users of MicroK8s", () => {
  const open = new AsyncDisposableStack();
  let first: Host;
  let others: readonly Host[];

  beforeAll(async () => {
    const staged = await stagedWithCeph();
    const network = open.use(await createNodeNetwork(staged));
    const create = async (name: string) => open.use(await createNode({ staged, network, name }));
    [first, ...others] = await Promise.all([create("node-1"), create("node-2"), create("node-3")]);
    await startCeph(first);
    await runCeph(first, "ceph", "fs", "volume", "create", "cephfs");
  });
  afterAll(() => open.disposeAsync());

  const shell = (host: Host, command: string) => runCeph(host, "sh", "-ec", `cd /root; ${command}`);
  async function follow(command: string): Promise<string> {
    const page = await readFile(join(import.meta.dirname, "../../../docs/microk8s.md"), "utf8");
    expect(page).toContain(`node-1$ sudo ${command}`);
    return shell(first, command);
  }

  test("gives three control planes", async () => {
    await follow("k8s bootstrap");
    await follow("k8s status --wait-ready");
    for (const host of others) await shell(host, await follow("k8s add-node | grep 'k8s join' | head -1"));
    await expect.poll(() => follow("k8s status"), within).toMatch(/^high availability: +yes$/m);
  });

  test("gives a StatefulSet that keeps its data when its node dies", async () => {
    expect(await follow("k8s connect-external-ceph")).toContain("ceph-rbd and cephfs");
    await mountVolume("web", "/mnt/ceph", await readDriverSettings(first), [first, ...others]);
    const items = [...pods.map(volumeFor), ledgerSet("cephfs")];
    await first.writeFile("/root/web.yaml", stringify({ apiVersion: "v1", kind: "List", items }));
    // Ceph has its only daemons there.
    await kubectl(first, "cordon", first.name);
    await follow("k8s kubectl apply -f web.yaml");
    const names = (pod: string) => kubectl(first, "exec", pod, "--", "cat", "/data/names");
    for (const pod of pods) await expect.poll(() => names(pod), within).toBe(`${pod}\n`);

    const node = await fieldOf(first, "pod", "ledger-0", ".spec.nodeName");
    await others.find(({ name }) => name === node)?.cutPower();
    const [taint = ""] = await commandsOf("ceph.md", "When a node dies");
    // etcd may be electing another leader.
    await expect.poll(() => shell(first, `${taint.replace("NAME", node)} --overwrite`), within).toContain(node);
    await expect.poll(() => names("ledger-0"), within).toBe("ledger-0\nledger-0\n");
    expect(await fieldOf(first, "pod", "ledger-0", ".spec.nodeName")).not.toBe(node);
  });
});

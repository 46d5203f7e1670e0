import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { becomesReady, bootstrap, k8s, kubectl, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { put, read } from "../backup/keys.ts";
import { keyFile, restore, save } from "../backup/snapshots.ts";
import { externalEtcdConfig, startExternalEtcd } from "../datastore/external-etcd/etcd-server.ts";
import { startPod } from "../membership/join/pods.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const lib = "/var/snap/k8s/common/var/lib";
const sh = async (host: Host, script: string): Promise<string> => (await host.run("sh", "-ec", script)).stdout.trim();

/** Runs the script at the next boot, before the node's services start. */
async function cutPowerAnd(host: Host, script: string): Promise<void> {
  const unit = `[Unit]\nDefaultDependencies=no\nBefore=sysinit.target\n[Service]\nType=oneshot\nExecStart=/bin/sh /root/damage\n[Install]\nWantedBy=sysinit.target\n`;
  await host.writeFile("/etc/systemd/system/damage.service", unit);
  await host.writeFile("/root/damage", `${script}\n: >/root/damage\n`);
  await host.run("systemctl", "enable", "--no-reload", "damage");
  await host.cutPower();
  await host.boot();
  await waitForDaemon(host);
}

async function says(host: Host, text: string): Promise<string> {
  await expect.poll(() => statusText(host), { interval: 1_000 }).toContain(text);
  return statusText(host);
}

async function expectHeldBack(host: Host, text: string): Promise<string> {
  const status = await says(host, text);
  expect(status).toMatch(/cluster status: +not ready/);
  const token = await k8s(host, ["get-join-token", "--worker"]);
  expect([token.exitCode, token.stderr]).toEqual([1, expect.stringContaining(text)]);
  const state = async () => (await host.tryRun(["systemctl", "is-active", "k8s-kube-apiserver"])).stdout.trim();
  await expect.poll(state).toMatch(/^(inactive|failed)$/);
  return status;
}

async function withSnapshot(host: Host): Promise<string> {
  await host.run("k8s", "snapshot", "key", "--out", keyFile, "--replace");
  return save(host);
}

describe.skipIf(reason !== undefined)("a node with Pods", () => {
  let host: Host;
  beforeAll(async () => {
    host = await createNode({ name: "n1", staged: await stagedForTests() });
    await bootstrap(host);
    await startPod(host, "web", "n1");
    await kubectl(host, "create", "configmap", "precious");
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  async function expectWebRuns(): Promise<void> {
    const exec = async () => (await k8s(host, ["kubectl", "exec", "web", "--", "true"])).stderr;
    await expect.poll(exec, { interval: 2_000 }).toBe("");
  }

  test("keeps its Pods while the disk of the datastore is not mounted, and continues when it is", async () => {
    const snapshot = await withSnapshot(host);
    const pods = await sh(host, "ls /var/lib/kubelet/pods");
    const data = `${lib}/k8s-datastore`;
    await cutPowerAnd(host, `mv ${data} /root/real; mkdir ${data}`);
    expect(await expectHeldBack(host, `${data}/datastore.db is missing`)).toContain(snapshot);
    expect(await sh(host, `ls ${data}`)).not.toContain("datastore.db");
    expect(await sh(host, "systemctl show -p RequiresMountsFor k8s-k8s-datastore")).toContain(data);

    await sh(host, `mount --bind /root/real ${data}`);
    await becomesReady(host);
    await kubectl(host, "get", "configmap", "precious");
    expect(await sh(host, "ls /var/lib/kubelet/pods")).toBe(pods);
  });

  test("repairs the files of k8sd, containerd, kubelet and the network after one power cut", async () => {
    await cutPowerAnd(
      host,
      `rm -r ${lib}/k8s-datastore; mv /root/real ${lib}/k8s-datastore
      dd if=/dev/zero of=${lib}/k8sd/state/node.db bs=4096 count=2 conv=notrunc
      cd /etc/kubernetes
      truncate -s 0 ${lib}/k8sd/state/seal.key pki/ca.crt scheduler.conf /etc/systemd/system/k8s-kube-proxy.service
      truncate -s 0 /var/lib/containerd/*.bolt/meta.db /var/lib/cni/results/* /var/lib/cni/networks/k8sd/10.*
      truncate -s 0 /var/snap/k8s/common/args/k8s-datastore
      truncate -s 20 /var/lib/kubelet/cpu_manager_state /var/snap/k8s/common/lock/applied-args/kubelet.json
      truncate -s 200 pki/apiserver.crt kubelet.conf`,
    );
    await becomesReady(host);
    await startPod(host, "after", "n1");
    await expectWebRuns();
    const status = await statusText(host);
    expect(status).toContain("k8sd has rebuilt it");
    expect(status).toContain("k8sd has replaced its store");
  });

  test("starts its Pods again with empty results of the network plugins", async () => {
    await cutPowerAnd(host, "truncate -s 0 /var/lib/cni/results/* /var/lib/cni/networks/k8sd/*");
    await expectWebRuns();
    await kubectl(host, "delete", "pod", "after", "--ignore-not-found", "--timeout=120s");
  });

  test("names a meta.db on which containerd panics, with a command that repairs it", async () => {
    const file = "/var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db";
    await cutPowerAnd(host, `size=$(stat -c %s ${file}); truncate -s 8192 ${file}; truncate -s $size ${file}`);
    const [, command = ""] = /Run '(mv .*?)'/.exec(await says(host, `containerd crashes while it reads ${file}`)) ?? [];
    await sh(host, command);
    await expectWebRuns();
  });
});

describe.skipIf(reason !== undefined)("an agent", () => {
  async function anAgent(engine: string): Promise<Host> {
    const host = await createNode({ name: "n1", staged: await stagedForTests(), flags: ["--agent-only"] });
    await bootstrap(host, `datastore-type: ${engine}`);
    await put(host, "kept", "value");
    return host;
  }

  async function expectRestored(host: Host, snapshot: string): Promise<void> {
    await restore(host, snapshot);
    await becomesReady(host);
    expect(await read(host, "kept")).toBe("value");
  }

  test("with SQLite names an empty, damaged or missing file, and is restored from there", async () => {
    await using host = await anAgent("sqlite");
    const snapshot = await withSnapshot(host);
    const file = `${lib}/k8s-datastore/datastore.db`;
    await cutPowerAnd(host, `: >${file}`);
    expect(await expectHeldBack(host, `${file} is empty`)).toContain(`k8s snapshot restore ${snapshot}`);
    await expectRestored(host, snapshot);

    await cutPowerAnd(host, `rm ${file}-wal`);
    const [, command = ""] =
      /these writes with '(.*?)'/.exec(await expectHeldBack(host, `${file}-wal is missing`)) ?? [];
    await sh(host, command);
    await expect.poll(() => statusText(host)).not.toContain(`${file}-wal`);

    await cutPowerAnd(host, `dd if=/dev/zero of=${file} bs=4096 count=2 conv=notrunc`);
    await expectHeldBack(host, `${file} is damaged`);
    await sh(host, `rm -r ${lib}/k8s-datastore`);
    await expectRestored(host, snapshot);

    await sh(host, `rm ${lib}/k8sd/state/node.db*`);
    await says(host, "node.db was missing");
  });

  test("with etcd founds no new cluster, names the file, and is restored from there", async () => {
    await using host = await anAgent("etcd");
    const snapshot = await withSnapshot(host);
    const member = `${lib}/etcd/data/member`;
    await cutPowerAnd(host, `rm -r ${lib}/etcd`);
    await expectHeldBack(host, `${member}/wal is missing`);
    await expectRestored(host, snapshot);

    const whileStopped = (script: string) => sh(host, `systemctl stop k8s-etcd; ${script}; systemctl start k8s-etcd`);
    await whileStopped(`cp -a ${member} /root/member; : >${member}/snap/db`);
    await expectHeldBack(host, `${lib}/etcd/data is damaged`);
    await whileStopped(`cp /root/member/snap/db ${member}/snap/db; truncate -s 0 ${member}/wal/*.wal`);
    await expectHeldBack(host, ".wal is empty");
    await whileStopped(`rm -r ${member}; mv /root/member ${member}`);
    await becomesReady(host);
  });
});

describe.skipIf(reason !== undefined)("an external etcd", () => {
  test("that comes back empty gets no kube-apiserver, also without k8sd", async () => {
    await using host = await createNode({ name: "n1", staged: await stagedForTests() });
    await bootstrap(host, stringify(externalEtcdConfig(await startExternalEtcd(host))));
    await kubectl(host, "create", "configmap", "precious");
    const swap = (script: string) =>
      sh(host, `cd /external-etcd; systemctl stop external-etcd; ${script}; systemctl start external-etcd`);
    await sh(host, "systemctl stop k8sd k8s-kube-apiserver");
    await swap("mv data real");
    await sh(host, "systemctl start k8s-kube-apiserver");
    await expect.poll(() => host.journal("k8s-kube-apiserver")).toContain("has no record of this cluster");
    await sh(host, "systemctl start k8sd");
    await waitForDaemon(host);
    await expectHeldBack(host, "has no record of this cluster");

    await swap("rm -r data; mv real data");
    await expect.poll(async () => (await k8s(host, ["kubectl", "get", "configmap", "precious"])).stderr).toBe("");
  });
});

import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork, daemonFlagsFile } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { etcdConfig, joins, joinToken } from "../membership/join/nodes.ts";
import { datastoreText, followAdvice, onlyReason } from "./read-status.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const soon = { timeout: 120_000, interval: 2_000 };
const flags = ["--agent-only"];

describe.skipIf(reason !== undefined)("the status of a single node", () => {
  let host: Host;
  const sh = (script: string) => host.run("sh", "-c", script);
  const errorText = async () => (await k8s(host, ["status"])).stderr;

  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests(), flags });
    await bootstrap(host);
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  test("says that k8sd is stopped or in a crash loop", async () => {
    await host.run("systemctl", "stop", "k8sd");
    const stopped = await errorText();
    expect(stopped).toMatch(/Make sure that the k8sd service is running.*\nk8sd is stopped\./s);
    await sh(`echo --no-such-flag >> ${daemonFlagsFile}`);
    await followAdvice(host, stopped);
    await expect
      .poll(errorText, soon)
      .toMatch(/k8sd is in a crash loop \(\d+ restarts\); its log says: .*no-such-flag/);
    await sh(`sed -i /no-such-flag/d ${daemonFlagsFile}`);
    await becomesReady(host);
  });

  test("names a disk without space or inodes, also while k8sd is down", async () => {
    const data = "/var/snap/k8s/common/var/lib";
    await sh(`systemctl stop k8sd k8s-k8s-datastore && mkdir -p /srv/d &&
      mount -t tmpfs -o size=100M,nr_inodes=300 small /srv/d && cp -a ${data}/. /srv/d && mount --bind /srv/d ${data} &&
      systemctl start k8sd`);
    await becomesReady(host);
    await sh("head -c $(($(df -B1 --output=avail /srv/d | tail -1) - 10000000)) /dev/zero > /srv/d/filler");
    await expect
      .poll(() => statusText(host), soon)
      .toMatch(/^cluster status: +ready\n.*DiskHasRoom: .* is 9\d % full/s);

    await sh("cat /dev/zero >> /srv/d/filler || true");
    await onlyReason(host, /^DiskHasRoom: the disk of \/var\/\S+ is full \(\S+ (B|KiB) free\)/);
    expect(await datastoreText(host)).toMatch(/^state: +the disk of \S+ is full/m);
    await sh("systemctl stop k8sd; cat /dev/zero >> /srv/d/filler || true");
    expect(await errorText()).toMatch(/k8sd cannot run, because the disk of \S+ is full/);
    await sh("rm /srv/d/filler; systemctl start k8sd");
    await becomesReady(host);

    await sh("mkdir /srv/d/many; cd /srv/d/many; touch $(seq 300) 2>/dev/null || true");
    await onlyReason(host, /^DiskHasRoom: the disk of \S+ has run out of inodes/);
    await sh("rm -r /srv/d/many");
    await becomesReady(host);
  });
});

describe.skipIf(reason !== undefined)("the status of three control planes and a worker", () => {
  let network: Network | undefined;
  let hosts: readonly Host[] = [];

  afterAll(async () => {
    for (const host of hosts) await host[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  test("counts the members that respond, and reports the crash loop of the other one", async () => {
    const staged = await stagedForTests();
    const lan = await createNodeNetwork(staged);
    network = lan;
    const create = () => createNode({ staged, network: lan, flags });
    const all = await Promise.all([create(), create(), create(), create()]);
    hosts = all;
    const [n1, n2, n3, worker] = all;
    await bootstrap(n1, etcdConfig);
    await joins(n2, "n2", await joinToken(n1, "n2"));
    await joins(n3, "n3", await joinToken(n1, "n3"));
    await joins(worker, "w1", await joinToken(n1, "w1", "--worker"));
    const availability = async (answer: string): Promise<void> => {
      for (const host of [n1, worker])
        await expect.poll(() => statusText(host), soon).toContain(`availability:        ${answer}\n`);
    };
    await availability("yes");

    // etcd refuses to start with a variable that repeats a flag.
    const dropIn = "/etc/systemd/system/k8s-etcd.service.d/broken.conf";
    await n3.writeFile(dropIn, "[Service]\nEnvironment=ETCD_NAME=other\n");
    await n3.run("sh", "-c", "systemctl daemon-reload; systemctl kill --signal=KILL k8s-etcd");
    await onlyReason(
      n3,
      /^ServicesRunning: etcd is in a crash loop \(\d+ restarts.*its log says: .*environment variable/,
    );
    await availability("no");
    await expect
      .poll(() => statusText(n1), soon)
      .toMatch(/^cluster status: +ready\n.*DatastoreMembersRespond: 2 of 3 etcd members respond \(n3: /s);
    await expect.poll(() => datastoreText(n1), soon).toMatch(/^state: +degraded: 2 of 3/m);

    await n3.run("sh", "-c", `rm ${dropIn}; systemctl daemon-reload`);
    await becomesReady(n3);
    await availability("yes");
  });

  test("names a full etcd, and its command raises the quota", async () => {
    const controlPlanes = hosts.slice(0, 3);
    const [first] = controlPlanes;
    if (first === undefined) throw new Error("the cluster does not exist");
    const inTurn = async (change: (host: Host) => Promise<unknown>): Promise<void> => {
      for (const host of controlPlanes) {
        await change(host);
        await expect.poll(() => statusText(first), soon).toMatch(/^high availability: +yes$/m);
      }
    };
    const lower = "echo --quota-backend-bytes=8388608 >> /var/snap/k8s/common/args/etcd; systemctl restart k8s-etcd";
    await inTurn((host) => host.run("sh", "-c", lower));
    const pki = "/etc/kubernetes/pki";
    const etcdctl = `/snap/k8s/current/bin/etcdctl --endpoints https://127.0.0.1:2379 --cacert ${pki}/etcd/ca.crt --cert ${pki}/apiserver-etcd-client.crt --key ${pki}/apiserver-etcd-client.key`;
    const put = `head -c 250000 /dev/urandom | ${etcdctl} put /registry/secrets/ci/s$i`;
    // k8sd resumes writes when a defragmentation makes room, so the client keeps writing.
    await first.writeFile("/root/fill", `for i in $(seq 1000); do ${put} || sleep 1; sleep 0.2; done`);
    await first.run("systemd-run", "--unit=fill", "sh", "/root/fill");
    const message = await onlyReason(
      first,
      /is full \(.* of 8\.0 MiB, mostly secrets in ci\).* each control plane in turn/,
    );
    await first.run("systemctl", "stop", "fill");
    await inTurn((host) => followAdvice(host, message));
    await becomesReady(first);
  });
});

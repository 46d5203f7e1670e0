import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { commandsOf } from "../commands-of.ts";
import { mountVolume, readDriverSettings, runCeph, stagedWithCeph, startCeph } from "./ceph-host.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("k8s connect-external-ceph beside a real Ceph cluster", () => {
  let host: Host;
  beforeAll(async () => {
    host = await createNode({ staged: await stagedWithCeph(), name: "node-1" });
    await Promise.all([startCeph(host), bootstrap(host)]);
    await becomesReady(host);
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  const connect = async (...argv: string[]) => {
    const { exitCode, stdout, stderr } = await k8s(host, ["connect-external-ceph", "--timeout", "4m", ...argv]);
    return { exitCode, output: `${stdout}${stderr}` };
  };

  test("refuses files that do not fit the cluster, with the reason", async () => {
    const conf = await host.readFile("/etc/ceph/ceph.conf");
    const keyring = await host.readFile("/etc/ceph/ceph.client.admin.keyring");
    const withKeyring = async (text: string) => {
      await host.writeFile("/root/keyring", text);
      return (await connect("--keyring", "/root/keyring")).output;
    };
    const withConf = async (text: string) => {
      await host.writeFile("/root/ceph.conf", text);
      return (await connect("--ceph-conf", "/root/ceph.conf", "--keyring", "/root/keyring")).output;
    };
    const key = /key = (.*)/.exec(keyring)?.[1] ?? "";
    const { stdout: another } = await host.run("ceph-authtool", "--gen-print-key");
    expect(await withKeyring(keyring.replace(key, another.trim()))).toContain("refuse the key of client.admin");
    expect(await withKeyring(keyring.replace("client.admin", "client.nobody"))).toContain(
      "refuse the key of client.nobody",
    );
    await host.writeFile("/root/keyring", keyring);
    const { address } = host;
    const monitors = (value: string) => conf.replace(/^mon_host = .*/m, `mon_host = ${value}`);
    expect(await withConf(monitors(`${address}:6443`))).toContain(`${address}:6443 is not a monitor of Ceph`);
    expect(await withConf(monitors(`${address}:1`))).toContain("no monitor answers: connect ECONNREFUSED");
    const other = conf.replace(/^fsid = .*/m, "fsid = 00000000-0000-0000-0000-000000000000");
    expect(await withConf(other)).toContain("its monitors belong to the cluster");
    expect((await connect("--rbd-pool", "typo")).output).toContain("there is no pool typo");
    expect(await kubectl(host, "get", "storageclass", "-o", "name")).toBe("");
  });

  test("creates the default pool, and a class for what Ceph has", async () => {
    const { exitCode, output } = await connect();
    expect([exitCode, output]).toEqual([0, expect.stringContaining("Created the StorageClass ceph-rbd for")]);
    expect(output).toContain("there is no file system cephfs. Create it with 'ceph fs volume create cephfs'");
    expect((await host.run("ceph", "osd", "pool", "ls")).stdout).toContain("k8s-rbd\n");
  });

  test("gives the drivers what they need, for a user with the documented rights", async () => {
    for (const command of await commandsOf("ceph.md", "Connect"))
      await runCeph(host, "sh", "-ec", `cd /root; ${command}`);
    const settings = await readDriverSettings(host);
    expect(settings).toMatchObject({ user: "k8s", pool: "k8s-rbd", fsName: "cephfs" });

    const { monitors, user, key, pool, imageFeatures } = settings;
    await host.writeFile("/root/key", key, 0o600);
    const identity = [
      "-c",
      "/dev/null",
      "-m",
      monitors.join(","),
      "--id",
      user,
      "--keyfile",
      "/root/key",
      "--pool",
      pool,
    ];
    const rbd = (...argv: string[]) => runCeph(host, "rbd", ...identity, ...argv);
    await rbd("create", "csi-vol-1", "--size", "64M", "--image-feature", imageFeatures);
    expect(JSON.parse(await rbd("info", "csi-vol-1", "--format", "json"))).toMatchObject({ features: ["layering"] });
    await rbd("resize", "csi-vol-1", "--size", "128M");
    await rbd("rm", "csi-vol-1");

    await mountVolume("csi-vol-2", "/mnt/volume", settings, [host]);
    await host.writeFile("/root/note", "remember\n");
    await host.run("cp", "/root/note", "/mnt/volume/note");
    await host.run("umount", "/mnt/volume");
    await mountVolume("csi-vol-2", "/mnt/again", settings, [host]);
    expect((await host.run("cat", "/mnt/again/note")).stdout).toBe("remember\n");
    await host.run("umount", "/mnt/again");
  });

  test("takes MicroK8s' flags for the pool, and a user with rights for that pool alone", async () => {
    await kubectl(host, "delete", "storageclass", "--all");
    expect(await connect("--rbd-pool", "own_pool", "--rbd-pool-auto-create")).toMatchObject({ exitCode: 0 });
    const rights = ["mon", "profile rbd", "osd", "profile rbd pool=own_pool"];
    await runCeph(host, "ceph", "auth", "get-or-create", "client.disks", ...rights, "-o", "/root/disks.keyring");
    const flags = ["--keyring", "/root/disks.keyring", "--rbd-pool", "own_pool", "--no-rbd-pool-auto-create"];
    expect(await connect(...flags)).toEqual({
      exitCode: 0,
      output: expect.stringContaining("StorageClass ceph-rbd for"),
    });
  });
});

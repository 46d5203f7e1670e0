import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { bootstrap } from "../expect-node.ts";
import { hostsUnavailable } from "../hosts/available.ts";
import type { Host } from "../hosts/types.ts";
import { createNode, createNodeNetwork } from "../node.ts";
import {
  type DriverSettings,
  mountVolume,
  readDriverSettings,
  runCeph,
  stagedWithCeph,
  startCeph,
} from "../scenarios/ceph/ceph-host.ts";
import { commandsOf } from "../scenarios/commands-of.ts";
import type { Machine } from "./machine.ts";
import { prepareMachines } from "./staged-machines.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("a kernel with the settings that Ceph's drivers get", () => {
  const open = new AsyncDisposableStack();
  let host: Host;
  let machine: Machine;
  let settings: DriverSettings;

  beforeAll(async () => {
    const staged = await stagedWithCeph();
    const network = open.use(await createNodeNetwork(staged));
    host = open.use(await createNode({ staged, network }));
    await Promise.all([startCeph(host), bootstrap(host)]);
    for (const command of await commandsOf("ceph.md", "Connect")) await runCeph(host, "sh", "-ec", `cd; ${command}`);
    settings = await readDriverSettings(host);
    const machines = await prepareMachines(staged, network, new AbortController().signal);
    machine = open.use(await machines.empty("a"));
  });
  afterAll(() => open.disposeAsync());

  const identity = () => `name=${settings.user},secret=${settings.key}`;

  test("maps an image of the pool and writes to it", async () => {
    const { monitors, pool, imageFeatures } = settings;
    await runCeph(host, "rbd", "create", `${pool}/disk`, "--size", "4M", "--image-feature", imageFeatures);
    await machine.run("modprobe", "rbd");
    // 'rbd map' writes the same line.
    await machine.run("sh", "-c", `echo '${monitors} ${identity()} ${pool} disk -' >/sys/bus/rbd/add_single_major`);
    await machine.run("sh", "-c", "test -b /dev/rbd0 && echo remember | dd of=/dev/rbd0 conv=fsync");
    expect(await runCeph(host, "sh", "-c", `rbd export ${pool}/disk - | head -n 1`)).toBe("remember\n");
  });

  test("mounts a volume of the file system and writes to it", async () => {
    const { monitors, fsName } = settings;
    const path = await mountVolume("shared", "/mnt/shared", settings, [host]);
    await machine.run(
      "mount",
      "-t",
      "ceph",
      `${monitors}:${path}`,
      "/mnt",
      "-o",
      `${identity()},mds_namespace=${fsName}`,
    );
    await machine.run("sh", "-c", "echo remember >/mnt/note && umount /mnt");
    expect((await host.run("cat", "/mnt/shared/note")).stdout).toBe("remember\n");
  });
});

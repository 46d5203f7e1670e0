import { spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { chmod, mkdir, readdir, symlink, writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:net";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import type { PortNeed } from "../../../../src/core/host/host.ts";
import { conflictsError, createPreflight } from "../../../../src/core/host/preflight.ts";
import type { Run } from "../../../../src/core/host/run.ts";
import { createTestHost, type TestHost } from "../../../support/fake-host.ts";

const signal = AbortSignal.timeout(240_000);
let host: TestHost;
const cleanups: (() => void)[] = [];
beforeEach(async () => {
  host = await createTestHost();
});
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) cleanup();
  await host[Symbol.asyncDispose]();
});

async function listen(address: string): Promise<{ server: Server; port: number }> {
  const server = createServer();
  server.listen(0, address);
  await once(server, "listening");
  cleanups.push(() => server.close());
  const bound = server.address();
  if (bound === null || typeof bound === "string") throw new Error("no port");
  return { server, port: bound.port };
}
const need = (port: number, change: Partial<PortNeed> = {}): PortNeed => ({
  port,
  protocol: "tcp",
  service: "kubelet",
  ...change,
});

describe("the port check", () => {
  test("reports all ports in use with their processes", async () => {
    const script = `const s = require("node:net").createServer().listen(0, "127.0.0.1", () => console.log(s.address().port))`;
    const child = spawn(process.execPath, ["-e", script], { stdio: ["ignore", "pipe", "inherit"] });
    cleanups.push(() => child.kill("SIGKILL"));
    const [chunk] = (await once(child.stdout, "data")) as [Buffer];
    const taken = Number(chunk.toString());
    const { port: own } = await listen("0.0.0.0");
    const conflicts = await host.preflight.ports(
      [need(taken, { field: "--port" }), need(own, { service: "kube-proxy" }), need(0)],
      signal,
    );
    expect(conflicts).toEqual([
      {
        field: "--port",
        message: expect.stringMatching(
          new RegExp(`^port ${taken} \\(needed by: kubelet\\) is already in use by node \\(pid ${child.pid}\\)$`),
        ),
        remedy: expect.stringContaining(`pid ${child.pid}`),
      },
      { message: expect.stringContaining(`(pid ${process.pid})`), remedy: expect.any(String) },
    ]);
  });

  test("accepts free ports, also one on two addresses, and leaves them free", async () => {
    const { server, port } = await listen("127.0.0.1");
    server.close();
    await once(server, "close");
    const needs = [need(port, { address: "127.0.0.1" }), need(port, { address: "127.0.0.2", service: "etcd" })];
    expect(await host.preflight.ports(needs, signal)).toEqual([]);
    expect(await host.preflight.ports(needs, signal)).toEqual([]);
  });

  test("accepts a port that is in use on another address only", async () => {
    const { port } = await listen("127.0.0.1");
    expect(await host.preflight.ports([need(port, { address: "127.0.0.2" })], signal)).toEqual([]);
    expect(await host.preflight.ports([need(port)], signal)).toHaveLength(1);
  });

  test("tells UDP from TCP", async () => {
    const socket = createSocket("udp4");
    socket.bind(0, "127.0.0.1");
    await once(socket, "listening");
    cleanups.push(() => socket.close());
    const { port } = socket.address();
    expect(await host.preflight.ports([need(port, { protocol: "udp", address: "127.0.0.1" })], signal)).toEqual([
      expect.objectContaining({ message: expect.stringContaining(`(pid ${process.pid})`) }),
    ]);
  });

  test("reports a port that two services are configured with", async () => {
    const { server, port } = await listen("127.0.0.1");
    server.close();
    await once(server, "close");
    const needs = [need(port), need(port, { service: "etcd", field: "etcd-port", address: "127.0.0.1" })];
    expect(await host.preflight.ports(needs, signal)).toEqual([
      {
        field: "etcd-port",
        message: `port ${port} is needed by kubelet and by etcd`,
        remedy: "Give etcd another port.",
      },
    ]);
  });

  test("reports an address of another machine", async () => {
    expect(await host.preflight.ports([need(6443, { address: "192.0.2.1" })], signal)).toEqual([
      expect.objectContaining({ message: expect.stringContaining("192.0.2.1 is no address of this machine") }),
    ]);
  });
});

test("accepts directories that are missing, empty or hold our own files, and reports foreign files", async () => {
  const [empty, foreign, ours, file] = ["empty", "foreign", "ours", "file"].map((name) => join(host.root, name)) as [
    string,
    string,
    string,
    string,
  ];
  for (const path of [empty, foreign, ours]) await mkdir(path);
  for (const name of ["a", "b", "c", "d", "e"]) await writeFile(join(foreign, name), "");
  await writeFile(join(ours, "known"), "");
  await writeFile(file, "");
  const all = [join(host.root, "missing"), empty, foreign, ours, file];
  const conflicts = await host.preflight.emptyDirectories(all, signal, (path) => path === join(ours, "known"));
  expect(conflicts.map(({ message }) => message)).toEqual([
    `the directory ${foreign} is not empty: it holds a, b, c and 2 more`,
    `${file} is in the way: a directory is needed there`,
  ]);
});

test("reports programs that are missing, empty or not executable", async () => {
  const path = (name: string): string => join(host.paths.bin, name);
  await writeFile(path("good"), "#!/bin/sh\n", { mode: 0o755 });
  await writeFile(path("empty"), "", { mode: 0o755 });
  await writeFile(path("plain"), "x");
  await chmod(path("plain"), 0o644);
  await mkdir(path("folder"));
  const conflicts = await host.preflight.programs(["good", "empty", "plain", "folder", "missing"].map(path), signal);
  expect(conflicts.map(({ message }) => message)).toEqual([
    expect.stringContaining("empty is empty"),
    expect.stringContaining("plain cannot be executed"),
    expect.stringContaining("folder is not a file"),
    expect.stringContaining("missing is missing"),
  ]);
});

describe("the system check", () => {
  test("reports all problems at once", async () => {
    await writeFile(
      join(host.root, "cgroups"),
      "#subsys_name\thierarchy\tnum_cgroups\tenabled\ncpu\t1\t1\t1\ncpuset\t1\t1\t1\nmemory\t0\t1\t0\npids\t2\t1\t1\n",
    );
    const preflight = createPreflight(
      { proc: host.root, cgroupMount: host.root, cgroups: "v1" },
      { uid: () => 1000, now: () => 0, run: host.run },
    );
    const conflicts = await preflight.system(
      { freeDisk: [{ path: join(host.root, "not/there"), bytes: 2 ** 60 }] },
      signal,
    );
    expect(conflicts.map(({ message }) => message)).toEqual([
      "the daemon runs as user 1000, not as root",
      "the clock of this machine shows 1970-01-01T00:00:00.000Z, which is in the past",
      "the kernel has no cgroup controller for memory",
      expect.stringMatching(/has \d+ MiB of free disk space, 1099511627776 MiB are needed$/),
    ]);
    expect(conflictsError("bootstrap", conflicts)).toMatchObject({
      kind: "conflict",
      message: expect.stringContaining("; the kernel"),
    });
  });

  test("tells the owner of a Raspberry Pi what to add to the kernel's command line", async () => {
    await writeFile(join(host.root, "cgroup.controllers"), "cpuset cpu io pids\n");
    await mkdir(join(host.root, "device-tree"));
    await writeFile(join(host.root, "device-tree/model"), "Raspberry Pi 5 Model B Rev 1.0\0");
    const preflight = createPreflight(
      { proc: host.root, cgroupMount: host.root, cgroups: "v2" },
      { uid: () => 0, now: Date.now, run: host.run },
    );
    expect(await preflight.system({ freeDisk: [] }, signal)).toMatchObject([
      { remedy: "Append 'cgroup_enable=memory' to the line in /boot/firmware/cmdline.txt, and reboot." },
    ]);
  });

  test("accepts a suitable machine", async () => {
    await writeFile(join(host.root, "cgroup.controllers"), "cpuset cpu io memory hugetlb pids\n");
    const preflight = createPreflight(
      { proc: "/proc", cgroupMount: host.root, cgroups: "v2" },
      { uid: () => 0, now: Date.now, run: host.run },
    );
    expect(await preflight.system({ freeDisk: [{ path: host.root, bytes: 1 }] }, signal)).toEqual([]);
  });
});

test("a link that another Kubernetes has left in the place of a directory is a conflict", async () => {
  const link = join(host.root, "kubelet");
  await symlink("/var/snap/microk8s/gone", link);
  const preflight = createPreflight(
    { proc: "/proc", cgroupMount: host.root, cgroups: "v1" },
    { uid: () => 0, now: Date.now, run: host.run },
  );
  const found = await preflight.system(
    { freeDisk: [], directories: [join(link, "pods"), join(host.root, "new/one")] },
    signal,
  );
  expect(found.filter(({ message }) => message.includes(host.root))).toEqual([
    {
      message: `${link} is a link to /var/snap/microk8s/gone, which does not exist`,
      remedy: `Remove it with 'rm ${link}'.`,
    },
  ]);
});

describe("the check of the file systems for containers", () => {
  const checkWith = async (mounted: boolean) => {
    const commands: string[] = [];
    const run: Run = async (argv) => {
      commands.push(argv.slice(0, 3).join(" "));
      if (!mounted) throw new Error("invalid argument");
      return { exitCode: 0, stdout: "", stderr: "" };
    };
    const preflight = createPreflight(
      { proc: "/proc", cgroupMount: host.root, cgroups: "v2" },
      { uid: () => 0, now: Date.now, run },
    );
    const images = join(host.root, "var/lib/containerd");
    const conflicts = await preflight.containers({ plugins: host.paths.cniBin, images }, signal);
    return { commands, conflicts, images, left: await readdir(host.root) };
  };

  test("tries an overlay and leaves nothing", async () => {
    const before = await readdir(host.root);
    const { commands, conflicts, left } = await checkWith(true);
    expect(commands).toEqual(["mount -t overlay", expect.stringMatching(/^umount \/.*merged$/)]);
    expect(conflicts).toEqual([]);
    expect(left).toEqual(before);
  });

  test("names the directory whose file system has none, and both ways out", async () => {
    const { conflicts, images } = await checkWith(false);
    expect(conflicts).toEqual([
      {
        message: `containerd cannot use the file system of ${images} for containers: invalid argument`,
        remedy: expect.stringMatching(/^Mount an ext4 or xfs disk at .*snapshotter to "native"/),
      },
    ]);
  });
});

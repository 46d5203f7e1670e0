import { chmod, mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { dirname, join } from "node:path";
import { pino } from "pino";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { Host } from "../../../../../src/core/host/host.ts";
import type { LocalNode } from "../../../../../src/core/node/record.ts";
import type { Json, StepContext } from "../../../../../src/core/operations/plan.ts";
import { existing } from "../../../../../src/subsystems/membership/bootstrap/check-host.ts";
import {
  type BootstrapDeps,
  createBootstrapExecutors,
} from "../../../../../src/subsystems/membership/bootstrap/executors.ts";
import type { BootstrapSecret, BootstrapStep } from "../../../../../src/subsystems/membership/bootstrap/plan.ts";
import { prepareBootstrap } from "../../../../../src/subsystems/membership/bootstrap/prepare.ts";
import { createLeaveExecutors, type LeaveDeps } from "../../../../../src/subsystems/membership/leave/executors.ts";
import { createTestHost, type TestHost } from "../../../../support/fake-host.ts";

let host: TestHost;
let commands: string[];
beforeEach(async () => {
  host = await createTestHost();
  commands = [];
});
afterEach(() => host[Symbol.asyncDispose]());

async function put(...files: string[]): Promise<void> {
  for (const file of files) {
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, "");
  }
}

/** A node with these settings on a host that records its commands. */
function aNode(config: object = {}) {
  const recording: Host = {
    ...host,
    // Tests must not mount anything on the machine.
    preflight: { ...host.preflight, containers: async () => [] },
    run: async (argv) => {
      commands.push(argv.join(" "));
      return { exitCode: 0, stdout: "", stderr: "" };
    },
    interfaces: () => [
      { name: "eth0", addresses: [{ address: "192.0.2.10", family: 4, prefix: 24, internal: false }] },
    ],
  };
  const machine = {
    systemd: false,
    appArmor: false,
    oomScoreAdjustable: false,
    conntrackWritable: false,
    size: { memoryBytes: 4 * 1024 ** 3, cpus: 2, tasks: 32_768 },
  };
  const network = { inUse: [], nameServers: { usable: [], unusable: [], settings: [] } };
  const { input } = prepareBootstrap(
    { name: "n1", address: "", config },
    {
      host: recording,
      machine: { ...machine, mtus: {} },
      network,
      kubernetes: true,
      nodeId: "n",
      now: Date.now(),
    },
  );
  const log = pino({ level: "silent" });
  let note: Json | undefined;
  const context = {
    input,
    signal: AbortSignal.timeout(30_000),
    secret: { pki: {} },
    get note() {
      return note;
    },
    remember: (value: Json) => {
      note = value;
    },
    progress: () => {},
  } as unknown as StepContext<LocalNode, BootstrapSecret>;
  const steps = createBootstrapExecutors({ host: recording, log } as unknown as BootstrapDeps);
  const stepOf = <K extends BootstrapStep["kind"]>(kind: K, services: string[]) =>
    ({ kind, title: "", args: { services } }) as unknown as Extract<BootstrapStep, { kind: K }>;
  return { host: recording, log, context, steps, stepOf, spec: input.spec, input };
}

describe("directories of a node", () => {
  const services = ["k8s-datastore", "containerd", "kubelet"];
  const conflictsOf = async ({ steps, stepOf, context }: ReturnType<typeof aNode>): Promise<string> => {
    const check = steps["check-host"].run(stepOf("check-host", services), context);
    return check.then(
      () => "",
      (error: Error) => error.message,
    );
  };

  test("may be new disks, and those of an unused engine stay unchanged", async () => {
    const { paths } = host;
    const disks = [paths.datastore, paths.kubeletRoot, paths.containerd.rootDir, paths.containerd.stateDir];
    for (const disk of disks) await mkdir(join(disk, "lost+found"), { recursive: true });
    const theirs = join(paths.etcd, "member/theirs");
    await put(theirs);
    const node = aNode();
    expect(await conflictsOf(node)).not.toMatch(/not empty/);
    await node.steps["create-directories"].run(node.stepOf("create-directories", services), node.context);
    const ours = ["snapshot-a1b2c3/snapshot.db", "pods/p/file", "io.containerd.content.v1.content/blob", "s/socket"];
    await put(...disks.map((disk, index) => join(disk, ours[index] ?? "")), join(paths.podLogs, "log"));

    await node.steps["create-directories"].undo?.(node.stepOf("create-directories", services), node.context);
    for (const disk of disks) expect(await readdir(disk)).toEqual(["lost+found"]);
    expect(await readdir(dirname(theirs))).toEqual(["theirs"]);
    await expect(readdir(paths.podLogs)).rejects.toThrow("ENOENT");
  });

  test("are deleted when the node leaves, including data of a later engine", async () => {
    const node = aNode();
    await node.steps["create-directories"].run(node.stepOf("create-directories", services), node.context);
    await put(join(host.paths.etcd, "data/member"));
    await node.steps["create-directories"].undo?.(node.stepOf("create-directories", services), node.context);
    await expect(readdir(host.paths.etcd)).rejects.toThrow("ENOENT");
  });

  test("prevent a bootstrap when they contain other data", async () => {
    await put(join(host.paths.datastore, "theirs"));
    expect(await conflictsOf(aNode())).toContain(`${host.paths.datastore} is not empty: it holds theirs`);
  });
});

describe("a node that leaves", () => {
  test("keeps the volumes, snapshots and settings of users in its own directories", async () => {
    const { steps, stepOf, context, spec } = aNode();
    const { containerd, kubeletRoot, datastore, etcd, kubernetes, pki, confD, cniConf, cniBin } = spec.paths;
    const step = stepOf("create-directories", ["k8s-datastore", "containerd", "kubelet"]);
    await steps["create-directories"].run(step, context);
    const theirs = [
      ...[kubeletRoot, containerd.rootDir, datastore, etcd].map((path) => join(path, "volumes/pvc-2/data")),
      ...[datastore, kubernetes, pki].map((path) => join(path, "20260101-0a1b2c3d.k8s-snapshot")),
      ...[kubernetes, pki, confD].map((path) => join(path, "encryption.yaml")),
      ...[datastore, etcd].flatMap((path) => [join(path, "local.key"), join(path, "backup.db")]),
      join(kubeletRoot, "config.json"),
      join(containerd.hostsD, "docker.io/hosts.toml"),
      join(containerd.confD, "nvidia.toml"),
      join(containerd.optDir, "bin/runsc"),
      join(cniConf, "05-cilium.conflist"),
      join(cniBin, "cilium-cni"),
    ];
    const ours = [
      ...["pods/p/etc-hosts", "cpu_manager_state"].map((name) => join(kubeletRoot, name)),
      join(containerd.rootDir, "io.containerd.metadata.v1.bolt/meta.db"),
      join(datastore, "datastore.db"),
      join(etcd, "data/member/snap/db"),
      join(pki, "etcd/ca.key"),
      join(pki, "ca.key"),
      spec.paths.kubeconfig.admin,
      join(cniBin, "bridge.tmp-0a1b2c3d4e5f"),
    ];
    await put(...theirs, ...ours);
    await steps["create-directories"].undo?.(step, context);
    expect(await existing([...theirs, ...ours])).toEqual(theirs);
  });

  test("removes its Pods' directories beside files that an earlier membership has kept", async () => {
    const { steps, stepOf, context, spec } = aNode();
    const [theirs, ours] = ["seccomp/own.json", "pods/p/etc-hosts"].map((name) =>
      join(spec.paths.kubeletRoot, name),
    ) as [string, string];
    await put(theirs);
    const step = stepOf("create-directories", ["kubelet"]);
    await steps["create-directories"].run(step, context);
    await put(ours);
    await steps["create-directories"].undo?.(step, context);
    expect(await existing([theirs, ours])).toEqual([theirs]);
  });

  test("keeps the files that another tool has replaced, and deletes those that it only reformatted", async () => {
    const registry = { mirrors: { "docker.io": { endpoint: ["https://mirror.example"] } } };
    const plugins = { "io.containerd.cri.v1.images": { registry } };
    const { steps, stepOf, context, spec } = aNode({ "extra-node-containerd-config": { version: 3, plugins } });
    const { containerd, cniBin, bin } = spec.paths;
    await put(join(bin, "cni/bridge"), join(bin, "cni/portmap"));
    const step = stepOf("install-services", ["containerd"]);
    await steps["install-services"].run(step, context);
    const hosts = join(containerd.hostsD, "docker.io/hosts.toml");
    await writeFile(hosts, `\n\n${await readFile(hosts, "utf8")}`);
    await writeFile(containerd.config, "version = 3\n");
    await chmod(join(cniBin, "portmap"), 0o755);
    await steps["install-services"].undo?.(step, context);
    const theirs = [containerd.config, join(cniBin, "portmap")];
    expect(await existing([...theirs, hosts, join(cniBin, "bridge")])).toEqual(theirs);
  });
});

describe("containerd-base-dir", () => {
  const based = () => aNode({ "containerd-base-dir": join(host.root, "srv") });

  /** Creates the state of a Pod, and of a runtime without a process, in containerd's directory. */
  async function withPod(): Promise<{ readonly calls: () => number } & AsyncDisposable> {
    const stateDir = join(host.root, "srv/run/containerd");
    const config = join(stateDir, "io.containerd.runtime.v2.task/k8s.io/pause/config.json");
    await put(config);
    const namespace = { type: "network", path: "/run/netns/cni-of-test" };
    await writeFile(config, JSON.stringify({ linux: { namespaces: [namespace] } }));
    let calls = 0;
    const server = createServer((socket) => {
      calls += 1;
      socket.destroy();
    });
    await new Promise<void>((resolve) => server.listen(join(stateDir, "containerd.sock"), resolve));
    return {
      calls: () => calls,
      [Symbol.asyncDispose]: () => new Promise((resolve) => void server.close(() => resolve())),
    };
  }

  test("keeps what others put beside containerd's directories when the node leaves", async () => {
    const { steps, stepOf, context, spec } = based();
    const step = stepOf("create-directories", ["containerd"]);
    await steps["create-directories"].run(step, context);
    const theirs = join(host.root, "srv/backups/theirs");
    await put(theirs, join(spec.paths.containerd.rootDir, "io.containerd.content.v1.content/blob"));
    await steps["create-directories"].undo?.(step, context);
    expect(await readdir(join(host.root, "srv"))).toEqual(["backups"]);
    expect(await readdir(dirname(theirs))).toEqual(["theirs"]);
  });

  test("is checked for another containerd", async () => {
    await put(join(host.root, "srv/run/containerd/theirs"));
    const { steps, stepOf, context } = based();
    await expect(steps["check-host"].run(stepOf("check-host", []), context)).rejects.toThrow(
      "srv/run/containerd is not empty: it holds theirs",
    );
  });

  test("receives the imported images", async () => {
    await put(join(host.paths.images, "web.tar"));
    const { steps, context } = based();
    await steps["import-images"].run({ kind: "import-images", title: "", args: null }, context);
    expect(commands.find((command) => command.includes(" import "))).toContain(
      `--address ${host.root}/srv/run/containerd/containerd.sock`,
    );
  });

  test("is cleaned up by an undone bootstrap and by a leave", async () => {
    await using pod = await withPod();
    const { steps, stepOf, context, input, ...node } = based();
    const undo = (name: string) => steps["start-services"].undo?.(stepOf("start-services", [name]), context);
    // The runtime fails each call, which must not stop the clean-up.
    await undo("kubelet");
    // gRPC may connect more than once for a call.
    expect(pod.calls()).toBeGreaterThan(0);
    await undo("containerd");
    expect(commands).toContain("umount --lazy /run/netns/cni-of-test");

    commands.length = 0;
    const callsOfUndo = pod.calls();
    const runtime = { pause: async () => {}, close: async () => {} };
    const identity = { read: () => ({ id: "n", clusterId: "c", node: input }) };
    const leave = createLeaveExecutors({ ...node, runtime, identity } as unknown as LeaveDeps);
    await leave["stop-services"].run({ kind: "stop-services", title: "", args: null }, context as never);
    expect(pod.calls()).toBeGreaterThan(callsOfUndo);
    expect(commands).toContain("umount --lazy /run/netns/cni-of-test");
  });
});

import { parse } from "smol-toml";
import { describe, expect, test } from "vitest";
import { renderCniConfig } from "../../../../src/core/components/cni-config.ts";
import type { NodeSpec } from "../../../../src/core/components/component.ts";
import { containerd } from "../../../../src/core/components/containerd.ts";
import { aNode } from "./support.ts";

const machine = aNode().machine;
const images = "io.containerd.cri.v1.images";
const runtime = "io.containerd.cri.v1.runtime";
const service = "io.containerd.grpc.v1.cri";

function configOf(over: Partial<NodeSpec>): unknown {
  const [file] = containerd.render(aNode(over)).service.files;
  return parse(String(file?.content));
}

const plain = {
  version: 3,
  oom_score: 0,
  imports: ["/etc/containerd/conf.d/*.toml"],
  grpc: { uid: 0, gid: 0, max_recv_message_size: 16777216, max_send_message_size: 16777216 },
  debug: { uid: 0, gid: 0, address: "", level: "" },
  metrics: { address: "", grpc_histogram: false },
  cgroup: { path: "" },
  plugins: {
    [service]: { stream_server_address: "127.0.0.1", stream_server_port: "0", enable_tls_streaming: false },
    [images]: {
      stats_collect_period: 10,
      image_pull_with_sync_fs: true,
      pinned_images: { sandbox: "ghcr.io/canonical/k8s-snap/pause:3.10" },
      registry: { config_path: "/etc/containerd/hosts.d" },
    },
    [runtime]: {
      enable_selinux: false,
      max_container_log_line_size: 16384,
      disable_apparmor: false,
      restrict_oom_score_adj: false,
      containerd: {
        default_runtime_name: "runc",
        runtimes: { runc: { runtime_type: "io.containerd.runc.v2", options: { SystemdCgroup: true } } },
      },
      cni: { bin_dirs: ["/opt/cni/bin"], conf_dir: "/etc/cni/net.d" },
    },
  },
};

describe("containerd", () => {
  test("has these arguments, files and directories", () => {
    const { service: spec, directories } = containerd.render(aNode());
    expect(spec).toMatchObject({ notifies: true, delegates: true, kill: "process" });
    expect(spec.args).toEqual({
      "--address": "/run/containerd/containerd.sock",
      "--config": "/etc/containerd/config.toml",
      "--root": "/var/lib/containerd",
      "--state": "/run/containerd",
    });
    expect(spec.files.map(({ path, mode }) => [path, mode])).toEqual([
      ["/etc/containerd/config.toml", 0o600],
      ["/etc/cni/net.d/01-k8sd.conflist", 0o600],
      ["/etc/systemd/system/cri-containerd-.scope.d/k8sd.conf", 0o644],
    ]);
    expect(directories).toEqual([
      { path: "/etc/containerd", mode: 0o700 },
      { path: "/etc/containerd/conf.d", mode: 0o700 },
      { path: "/etc/containerd/hosts.d", mode: 0o700 },
      { path: "/etc/cni/net.d", mode: 0o755 },
      { path: "/opt/cni/bin", mode: 0o755 },
      { path: "/var/lib/containerd", mode: 0o711, own: true },
      { path: "/run/containerd", mode: 0o711, own: true },
      { path: "/opt/containerd", mode: 0o711 },
      { path: "/run/nri", mode: 0o755 },
      { path: "/var/lib/cni", mode: 0o755 },
    ]);
    expect(configOf({})).toEqual(plain);
  });

  const changed = (plugin: string, over: object) => ({
    ...plain,
    plugins: { ...plain.plugins, [plugin]: { ...plain.plugins[plugin as keyof typeof plain.plugins], ...over } },
  });

  test.each([
    [
      "a machine without AppArmor",
      { machine: { ...machine, appArmor: false } },
      changed(runtime, { disable_apparmor: true }),
    ],
    [
      "a nested container",
      { machine: { ...machine, oomScoreAdjustable: false } },
      changed(runtime, { restrict_oom_score_adj: true }),
    ],
    [
      "a host without systemd",
      { machine: { ...machine, systemd: false } },
      changed(runtime, {
        containerd: {
          default_runtime_name: "runc",
          runtimes: { runc: { runtime_type: "io.containerd.runc.v2", options: { SystemdCgroup: false } } },
        },
      }),
    ],
    ["IPv6 loopback", { loopback: "::1" }, changed(service, { stream_server_address: "::1" })],
    [
      "another pause image",
      { pauseImage: "localhost/pause:1" },
      changed(images, { pinned_images: { sandbox: "localhost/pause:1" } }),
    ],
  ])("%s changes only what depends on it", (_case, over, expected) => {
    expect(configOf(over)).toEqual(expected);
  });

  test("merges the user's configuration: tables by key, lists appended, values replaced", () => {
    const extraContainerdConfig = {
      version: 3,
      imports: ["/etc/mine/*.toml"],
      debug: { level: "debug" },
      plugins: { [runtime]: { containerd: { runtimes: { kata: { runtime_type: "io.containerd.kata.v2" } } } } },
    };
    expect(configOf({ extraContainerdConfig })).toEqual({
      ...plain,
      imports: ["/etc/containerd/conf.d/*.toml", "/etc/mine/*.toml"],
      debug: { ...plain.debug, level: "debug" },
      plugins: {
        ...plain.plugins,
        [runtime]: {
          ...plain.plugins[runtime],
          containerd: {
            default_runtime_name: "runc",
            runtimes: {
              ...plain.plugins[runtime].containerd.runtimes,
              kata: { runtime_type: "io.containerd.kata.v2" },
            },
          },
        },
      },
    });
  });

  test("moves a user's containerd 1 settings to their new tables", () => {
    const extraContainerdConfig = {
      version: 2,
      plugins: {
        [service]: {
          sandbox_image: "mine/pause:1",
          stream_idle_timeout: "1h",
          enable_selinux: true,
          registry: { config_path: "/etc/mine" },
          cni: { bin_dir: "/usr/lib/cni" },
          containerd: {
            snapshotter: "native",
            default_runtime_name: "kata",
            runtimes: { kata: { sandbox_mode: "shim" } },
          },
        },
        "io.containerd.gc.v1.scheduler": { pause_threshold: 0.02 },
      },
    };
    expect(configOf({ extraContainerdConfig })).toEqual({
      ...plain,
      plugins: {
        "io.containerd.gc.v1.scheduler": { pause_threshold: 0.02 },
        [service]: { ...plain.plugins[service], stream_idle_timeout: "1h" },
        [images]: {
          ...plain.plugins[images],
          pinned_images: { sandbox: "mine/pause:1" },
          registry: { config_path: "/etc/mine" },
          snapshotter: "native",
        },
        [runtime]: {
          ...plain.plugins[runtime],
          enable_selinux: true,
          cni: { bin_dirs: ["/opt/cni/bin", "/usr/lib/cni"], conf_dir: "/etc/cni/net.d" },
          containerd: {
            default_runtime_name: "kata",
            runtimes: { ...plain.plugins[runtime].containerd.runtimes, kata: { sandboxer: "shim" } },
          },
        },
      },
    });
  });

  test.each(["debug", "a-table-of-the-user"])("rejects a value that TOML does not support, in %s", (table) => {
    const node = aNode({ extraContainerdConfig: { [table]: { level: null } } });
    expect(() => containerd.render(node)).toThrow(expect.objectContaining({ field: "extra-node-containerd-config" }));
  });
});

describe("a shutdown of the machine", () => {
  const dropIn = (over: Partial<NodeSpec>) =>
    containerd.render(aNode(over)).service.files.find(({ path }) => path.includes(".scope.d/"))?.content ?? "";

  test("stops Pods after kubelet and before the services that they use, within 20 seconds", () => {
    const lines = dropIn({}).split("\n");
    expect(lines).toContain("Before=k8s-kubelet.service snap.k8s.kubelet.service");
    expect(lines).toContain("TimeoutStopSec=20");
    const after = lines.find((line) => line.startsWith("After=")) ?? "";
    for (const unit of [
      "network.target",
      "k8s-containerd.service",
      "k8s-etcd.service",
      "snap.k8s.k8s-datastore.service",
    ])
      expect(after.split(/[= ]/)).toContain(unit);
  });

  test("needs no settings on a machine without systemd", () => {
    expect(dropIn({ machine: { ...machine, systemd: false } })).toBe("");
  });
});

describe("the built-in network", () => {
  const network = aNode().network;

  test.each([
    ["one family", ["10.1.0.0/24"], [[{ subnet: "10.1.0.0/24" }]], [{ dst: "0.0.0.0/0" }]],
    ["IPv6", ["fd01::/120"], [[{ subnet: "fd01::/120" }]], [{ dst: "::/0" }]],
    [
      "both families",
      ["10.1.0.0/24", "fd01::/120"],
      [[{ subnet: "10.1.0.0/24" }], [{ subnet: "fd01::/120" }]],
      [{ dst: "0.0.0.0/0" }, { dst: "::/0" }],
    ],
  ])("assigns addresses from the node's ranges: %s", (_case, nodePodCidrs, ranges, routes) => {
    const [file] = renderCniConfig(aNode({ network: { ...network, nodePodCidrs } }));
    expect(file).toMatchObject({ path: "/etc/cni/net.d/01-k8sd.conflist", mode: 0o600 });
    expect(JSON.parse(String(file?.content))).toEqual({
      cniVersion: "1.0.0",
      name: "k8sd",
      plugins: [
        {
          type: "bridge",
          bridge: "cni0",
          isGateway: true,
          forceAddress: true,
          hairpinMode: true,
          ipMasq: false,
          ipam: { type: "host-local", dataDir: "/var/lib/cni/networks", ranges, routes },
        },
        { type: "portmap", capabilities: { portMappings: true }, snat: true },
        { type: "bandwidth", capabilities: { bandwidth: true } },
      ],
    });
  });

  test("sends packets as large as all of the node's interfaces carry", () => {
    const { machine } = aNode();
    const mtuWith = (mtus: Readonly<Record<string, number>>): unknown => {
      const [file] = renderCniConfig(aNode({ addresses: ["10.0.0.1", "fd00::1"], machine: { ...machine, mtus } }));
      return JSON.parse(String(file?.content)).plugins[0].mtu;
    };
    expect(mtuWith({ "10.0.0.1": 9000, "fd00::1": 1400, "10.9.0.1": 1280 })).toBe(1400);
    expect(mtuWith({ "10.0.0.1": 9000 })).toBe(9000);
    expect(mtuWith({ "10.0.0.1": 1500 })).toBeUndefined();
  });

  test("has no configuration until the node has a range", () => {
    expect(renderCniConfig(aNode({ network: { ...network, nodePodCidrs: [] } }))).toEqual([]);
  });
});

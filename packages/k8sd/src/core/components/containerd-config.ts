import { join } from "node:path";
import type { TextFileSpec } from "@k8sd/lib/write-file.ts";
import { stringify } from "smol-toml";
import type { NodeSpec } from "./component.ts";
import { isTable, mergeTables, type Table, toVersion3 } from "./containerd-merge.ts";
import { type Registries, translateRegistries } from "./containerd-registries.ts";

/** Plugins with the CRI settings in a version 3 configuration (containerd 2). */
const images = "io.containerd.cri.v1.images";
const runtime = "io.containerd.cri.v1.runtime";
const service = "io.containerd.grpc.v1.cri";

/** containerd's configuration: the defaults with the user's tables merged over them, and a file for each registry. */
export function renderContainerdFiles(node: NodeSpec): readonly TextFileSpec[] {
  const { config, hostsD } = node.paths.containerd;
  const { user, hosts } = readUserConfig(node.extraContainerdConfig);
  return [
    { path: config, content: stringify(mergeTables(defaults(node), user)), mode: 0o600 },
    ...[...hosts].map(([name, settings]) => ({
      path: join(hostsD, name, "hosts.toml"),
      content: stringify(settings),
      mode: 0o600,
    })),
  ];
}

/** The user's settings in version 3, with those of registries apart. */
export function readUserConfig(extra: Readonly<Record<string, unknown>>): { readonly user: Table } & Registries {
  const user = toVersion3(isTable(extra) ? extra : {});
  const plugins = isTable(user.plugins) ? user.plugins : {};
  const { [images]: settings } = plugins;
  if (!isTable(settings) || !isTable(settings.registry)) return { user, hosts: new Map(), rest: {}, problems: [] };
  const found = translateRegistries(settings.registry);
  return {
    ...found,
    user: { ...user, plugins: { ...plugins, [images]: { ...settings, registry: found.rest } } },
  };
}

/** The snapshotter that the user chose. */
export function snapshotterOf(extra: Readonly<Record<string, unknown>>): unknown {
  const { plugins } = readUserConfig(extra).user;
  const settings = isTable(plugins) ? plugins[images] : undefined;
  return isTable(settings) ? settings.snapshotter : undefined;
}

function defaults(node: NodeSpec): Table {
  const { containerd, cniBin, cniConf } = node.paths;
  const { machine } = node;
  return {
    version: 3,
    oom_score: 0,
    imports: [join(containerd.confD, "*.toml")],
    grpc: { uid: 0, gid: 0, max_recv_message_size: 16777216, max_send_message_size: 16777216 },
    debug: { uid: 0, gid: 0, address: "", level: "" },
    metrics: { address: "", grpc_histogram: false },
    cgroup: { path: "" },
    plugins: {
      [service]: { stream_server_address: node.loopback, stream_server_port: "0", enable_tls_streaming: false },
      [images]: {
        stats_collect_period: 10,
        // Otherwise a power cut leaves images with empty files, which containerd takes for complete.
        image_pull_with_sync_fs: true,
        // Pinned, so that garbage collection keeps the sandbox image.
        pinned_images: { sandbox: node.pauseImage },
        registry: { config_path: containerd.hostsD },
      },
      [runtime]: {
        enable_selinux: false,
        max_container_log_line_size: 16384,
        disable_apparmor: !machine.appArmor,
        restrict_oom_score_adj: !machine.oomScoreAdjustable,
        containerd: {
          default_runtime_name: "runc",
          runtimes: { runc: { runtime_type: "io.containerd.runc.v2", options: { SystemdCgroup: machine.systemd } } },
        },
        cni: { bin_dirs: [cniBin], conf_dir: cniConf },
      },
    },
  };
}

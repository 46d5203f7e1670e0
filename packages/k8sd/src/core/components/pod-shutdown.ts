import { basename, dirname, join } from "node:path";
import type { TextFileSpec } from "@k8sd/lib/write-file.ts";
import type { Paths } from "../host/paths.ts";
import type { NodeSpec } from "./component.ts";

/** Pods that ignore SIGTERM must not hold up a machine for longer than half a minute with everything that stops after them. */
const stopSeconds = 20;
/** Programs that Pods use while they stop. */
const neededByPods = [
  "containerd",
  "etcd",
  "k8s-datastore",
  "kube-apiserver",
  "k8s-apiserver-proxy",
  "kube-proxy",
] as const;

export const podShutdownFile = ({ systemdUnits }: Pick<Paths, "systemdUnits">): string =>
  join(systemdUnits, "cri-containerd-.scope.d", "k8sd.conf");

/**
 * Orders the containers of Pods among systemd's units. When the machine stops, kubelet ends first and starts none again;
 * then Pods get SIGTERM and their time; network, disks and the programs of the node end after them. Stopping one of these
 * programs alone does not stop Pods.
 *
 * kubelet's own graceful shutdown needs systemd-logind, and leaves Pods that do not start again with the machine.
 */
export function renderPodShutdown({ paths, machine }: NodeSpec): readonly TextFileSpec[] {
  if (!machine.systemd) return [];
  // $SNAP_COMMON is /var/snap/INSTANCE/common.
  const instance = basename(dirname(paths.snapCommon));
  const units = (names: readonly string[]): string =>
    names.flatMap((name) => [`k8s-${name}.service`, `snap.${instance}.${name}.service`]).join(" ");
  const content = [
    "# Written by k8sd, for all containers of Pods.",
    "[Unit]",
    `Before=${units(["kubelet"])}`,
    `After=basic.target network.target remote-fs.target ${units(neededByPods)}`,
    "",
    "[Scope]",
    `TimeoutStopSec=${stopSeconds}`,
    "",
  ].join("\n");
  return [{ path: podShutdownFile(paths), content, mode: 0o644 }];
}

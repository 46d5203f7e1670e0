import { mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { exists, namesIn } from "@k8sd/lib/read-file.ts";
import type { Logger } from "pino";
import { grpcCall } from "../../core/components/grpc-probe.ts";
import { killContainers, podNamespaces, removeNamespace, unmountBelow } from "../../core/host/containers.ts";
import type { Host } from "../../core/host/host.ts";
import { nodeDirectories } from "../../core/host/node-directories.ts";
import type { ServiceManager } from "../../core/host/services/service-manager.ts";
import type { Notice, Notices } from "../../core/node/notices.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { findBoltDamage } from "./bolt-file.ts";

export interface RuntimeStoreDeps extends Pick<Host, "paths" | "run"> {
  readonly services: Pick<ServiceManager, "start" | "stop" | "logs">;
  readonly notices: Pick<Notices, "set">;
  readonly isBusy: () => boolean;
  readonly log: Logger;
  readonly now: () => number;
}

const lookMs = 15_000;
/** containerd may be creating the file. */
const confirmMs = 2_000;
const condition = "RuntimeStoreIntact";
const metadata = "io.containerd.metadata.v1.bolt";
const snapshotterPrefix = "io.containerd.snapshotter.v1.";
const asidePrefix = "damaged-";
/** Reaches back over the stacks of a panic. */
const logLines = 2_000;

/**
 * Moves containerd's databases and unpacked layers aside when one of the databases is lost, because each is useless without the
 * others. kubelet then starts the Pods again, with images from their archives and registries. Volumes are not there.
 */
export function repairRuntimeStore(deps: RuntimeStoreDeps): Controller {
  const { paths, services, notices, log } = deps;
  const { rootDir, stateDir, socket } = paths.containerd;
  const database = join(rootDir, metadata, "meta.db");
  let suspected: string | undefined;

  async function reset(what: string, signal: AbortSignal): Promise<void> {
    const aside = join(rootDir, asidePrefix + new Date(deps.now()).toISOString().replaceAll(/[-:]|\.\d+/g, ""));
    log.error({ reason: what, aside }, "Replacing the store of containerd");
    // kubelet would keep the containers that it has cached.
    for (const service of ["kubelet", "containerd"]) await services.stop(service, signal);
    const namespaces = await podNamespaces(stateDir);
    await killContainers(socket, signal);
    const { containerdRoot, containerdState } = nodeDirectories(paths);
    await unmountBelow([containerdRoot, containerdState], deps, signal);
    for (const path of namespaces) await removeNamespace(path, deps, signal);
    await mkdir(aside, { recursive: true, mode: 0o700 });
    // The first rename leaves layers without a database, so that a crash is noticed and the rest repeated.
    for (const name of [metadata, ...(await snapshotters(rootDir))]) {
      if (await exists(join(rootDir, name))) await rename(join(rootDir, name), join(aside, name));
    }
    for (const service of ["containerd", "kubelet"]) await services.start(service, signal);
  }

  async function responds(signal: AbortSignal): Promise<boolean> {
    const call = grpcCall({ target: { socket }, method: "/runtime.v1.RuntimeService/Version", signal });
    return call.then(
      () => true,
      () => false,
    );
  }

  /** Damage behind the header shows only when containerd reads it. */
  async function panicNotice(signal: AbortSignal): Promise<Notice | undefined> {
    if ((await responds(signal)) || !hasBoltPanic(await services.logs("containerd", logLines, signal)))
      return undefined;
    const message = `containerd crashes while it reads ${database}. Run 'mv ${database} ${database}.damaged', and k8sd replaces containerd's store; images are imported or pulled again`;
    return { reason: "Damaged", message, rootCause: true };
  }

  async function replacedNotice(): Promise<Notice | undefined> {
    const aside = (await namesIn(rootDir)).filter((name) => name.startsWith(asidePrefix));
    if (aside.length === 0) return undefined;
    const message = `a database of containerd was damaged, so k8sd has replaced its store. Import images again that came from neither a registry nor ${paths.images}. The old layers are not used any more; free their space with 'rm -r ${aside.map((name) => join(rootDir, name)).join(" ")}'`;
    return { reason: "Replaced", message, harmless: true };
  }

  return {
    name: "repair-runtime-store",
    reconcile: async (signal) => {
      if (deps.isBusy()) return lookMs;
      const before = suspected;
      suspected = await findStoreDamage(rootDir);
      if (suspected !== undefined && suspected !== before) return confirmMs;
      if (suspected !== undefined) await reset(suspected, signal);
      notices.set(
        condition,
        (suspected === undefined ? await panicNotice(signal) : undefined) ?? (await replacedNotice()),
      );
      suspected = undefined;
      return lookMs;
    },
  };
}

async function snapshotters(rootDir: string): Promise<readonly string[]> {
  return (await namesIn(rootDir)).filter((name) => name.startsWith(snapshotterPrefix));
}

/** Only a store without layers may lack its databases. `run-service` keeps containerd from creating them beside layers. */
async function findStoreDamage(rootDir: string): Promise<string | undefined> {
  const withLayers: string[] = [];
  for (const name of ["overlayfs", "native"].map((kind) => join(rootDir, snapshotterPrefix + kind))) {
    if ((await namesIn(join(name, "snapshots"))).length > 0) withLayers.push(join(name, "metadata.db"));
  }
  for (const path of [join(rootDir, metadata, "meta.db"), ...withLayers]) {
    const damage = await findBoltDamage(path);
    if (damage === "damaged" || (damage !== undefined && withLayers.length > 0)) return `${path} is ${damage}`;
  }
  return undefined;
}

/** True when the first stack of the last panic is in bbolt. */
function hasBoltPanic(log: readonly string[]): boolean {
  const start = log.findLastIndex((line) => /^(panic|fatal error): /.test(line));
  return start !== -1 && log.slice(start, start + 20).some((line) => line.includes("go.etcd.io/bbolt"));
}

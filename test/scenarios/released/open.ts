import { rm } from "node:fs/promises";
import { join } from "node:path";
import { exec } from "../../hosts/exec.ts";
import type { Host } from "../../hosts/types.ts";
import { callDaemon, createNode, type NodeOptions, waitForDaemon } from "../../node.ts";
import { expectSameAnswers, type Known, knownOf, type Release, releasedFile } from "../../released/known.ts";
import { etcdctl } from "../recovery/three.ts";

const snapCommon = "var/snap/k8s/common";

/** Starts a host with the disk of a released node and the current programs, like an upgrade while the node is off. */
export async function openNode(release: Release, kind: string, options: Omit<NodeOptions, "address">): Promise<Host> {
  return open(release, kind, options, async (host) => {
    await host.boot();
    await waitForDaemon(host);
  });
}

/**
 * Starts a host whose services run with the configuration of the released daemon. The daemon starts with `startDaemon`.
 * @param edit changes the disk before the services start
 */
export async function openServices(
  release: Release,
  kind: string,
  options: Omit<NodeOptions, "address">,
  edit: (host: Host) => Promise<void>,
): Promise<Host> {
  return open(release, kind, options, async (host) => {
    await rm(join(host.root, "etc/systemd/system/multi-user.target.wants/k8sd.service"));
    // The released run-service does not record the arguments of services. This file prevents the current one from doing so.
    await host.writeFile(startedArgs, "");
    await edit(host);
    await host.boot();
  });
}

const startedArgs = `/${snapCommon}/lock/started-args`;

/** Starts the current daemon while the services are running. */
export async function startDaemon(host: Host): Promise<void> {
  await host.run("rm", startedArgs);
  await host.run("systemctl", "enable", "--now", "k8sd");
  await waitForDaemon(host);
}

async function open(
  release: Release,
  kind: string,
  options: Omit<NodeOptions, "address">,
  start: (host: Host) => Promise<void>,
): Promise<Host> {
  const { address } = await knownOf(release, kind);
  const host = await createNode({ ...options, address });
  try {
    await host.powerOff();
    for (const path of ["args", "lock", "var"]) {
      await rm(join(host.root, snapCommon, path), { recursive: true, force: true });
    }
    await exec("tar", ["-xzf", releasedFile(release, `${kind}.tar.gz`), "--numeric-owner", "-C", host.root]);
    await start(host);
    return host;
  } catch (error) {
    await host[Symbol.asyncDispose]();
    throw error;
  }
}

export const expectSameNode = (host: Host, known: Known): Promise<void> =>
  expectSameAnswers(known, (path) => callDaemon(host, "GET", path));

/** Reads the key that the released node stored below the prefix of kube-apiserver. */
export const keptKey = (host: Host) => etcdctl(host, "get", "/registry/released/kept", "--print-value-only");

import { splitHostPort } from "@k8sd/lib/address.ts";
import { messageOf } from "../terminal/cli-error.ts";
import type { Ceph, CephPlaces } from "./ceph.ts";

/** Runs Ceph's command `ceph` and returns the JSON that it prints. */
export type CephCommand = (...argv: readonly string[]) => Promise<unknown>;

interface Pool {
  readonly pool_name: string;
  readonly type: number;
  readonly application_metadata: Readonly<Record<string, unknown>>;
}

interface WantedPlaces extends CephPlaces {
  /** Whether to create a missing pool. Default: only without a name, which may have a typing error. */
  readonly rbdPoolAutoCreate?: boolean | undefined;
}

export const defaultPool = "k8s-rbd";
export const defaultFileSystem = "cephfs";

const replicated = 1;
const greetingTimeoutMs = 5_000;

/**
 * Returns the addresses at which monitors answer. Clusters without the first version of Ceph's protocol listen on port 3300 alone.
 * @throws Error with the reason for each address
 */
export async function findMonitors(monitors: readonly string[], signal: AbortSignal): Promise<readonly string[]> {
  const second = monitors.map((address) => address.replace(/:6789$/, ":3300"));
  const reasons: string[] = [];
  for (const addresses of second.join() === monitors.join() ? [monitors] : [monitors, second]) {
    const enough = new AbortController();
    try {
      await Promise.any(addresses.map((address) => greeting(address, AbortSignal.any([signal, enough.signal]))));
      return addresses;
    } catch (error) {
      reasons.push(error instanceof AggregateError ? error.errors.map(messageOf).join(", ") : messageOf(error));
    } finally {
      enough.abort();
    }
  }
  throw new Error(`no monitor answers: ${reasons[0]}. If only other machines reach them, add --no-check`);
}

/** A monitor speaks first. */
function greeting(address: string, signal: AbortSignal): Promise<void> {
  const { connect } = process.getBuiltinModule("node:net");
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const socket = connect({ ...(splitHostPort(address) ?? { host: address, port: 0 }), signal });
  let fault = `${address} does not answer`;
  socket
    .setTimeout(greetingTimeoutMs, () => socket.destroy())
    .on("connect", () => {
      fault = `${address} is not a monitor of Ceph`;
    })
    .on("data", (data) => {
      if (data.toString("latin1").startsWith("ceph v")) resolve();
      socket.destroy();
    })
    .on("error", ({ message }) => {
      fault = message;
    })
    .on("close", () => reject(new Error(fault)));
  return promise;
}

/** Connects as the drivers do, which know only the monitors, the user and the key. */
export function createCephCommand(
  file: string,
  { monitors, user, key }: Ceph,
  env: Readonly<Record<string, string | undefined>>,
  signal: AbortSignal,
): CephCommand {
  const { execFile } = process.getBuiltinModule("node:child_process");
  const settings = { conf: "/dev/null", "mon-host": monitors.join(","), name: `client.${user}`, key };
  // Every user of the machine can read the arguments of a program, but not its environment.
  const CEPH_ARGS = Object.entries(settings)
    .map(([name, value]) => `--${name}=${value}`)
    .join(" ");
  return (...argv) => {
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const all = ["--connect-timeout=30", ...argv, "--format=json"];
    execFile(file, all, { env: { ...env, CEPH_ARGS }, signal, maxBuffer: 2 ** 26 }, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout.trim() === "" ? undefined : JSON.parse(stdout));
      const reason = stderr.trim().split("\n").at(-1) || error.message;
      const isRefused = /errno (1|13)\]/.test(reason);
      reject(new Error(isRefused ? `the monitors refuse the key of client.${user}` : reason, { cause: error }));
    });
    return promise;
  };
}

/**
 * Finds the pool and the file system for volumes.
 * @returns what there is, and why a default is missing
 * @throws Error when something is missing that was named, or everything
 */
export async function findPlaces(
  { fsid }: Pick<Ceph, "fsid">,
  wanted: WantedPlaces,
  ceph: CephCommand,
): Promise<CephPlaces & { readonly missing: readonly string[] }> {
  const found = (await ceph("osd", "dump")) as { readonly fsid: string; readonly pools: readonly Pool[] };
  if (found.fsid !== fsid)
    throw new Error(`its monitors belong to the cluster ${found.fsid}, not to ${fsid} of the configuration`);
  const missing: string[] = [];
  const find = async (name: string | undefined, search: () => Promise<string>) => {
    try {
      return await search();
    } catch (error) {
      if (name !== undefined) throw error;
      missing.push(messageOf(error));
      return undefined;
    }
  };
  const rbdPool = await find(wanted.rbdPool, () => findPool(wanted, found.pools, ceph));
  const fsName = await find(wanted.fsName, () => findFileSystem(wanted.fsName, ceph));
  if (rbdPool === undefined && fsName === undefined) throw new Error(missing.join("; "));
  return { rbdPool, fsName, missing };
}

async function findPool(wanted: WantedPlaces, pools: readonly Pool[], ceph: CephCommand): Promise<string> {
  const { rbdPool: name = defaultPool, rbdPoolAutoCreate = wanted.rbdPool === undefined } = wanted;
  const pool = pools.find(({ pool_name }) => pool_name === name);
  if (pool !== undefined) {
    const uses = Object.keys(pool.application_metadata);
    if (uses.length > 0 && !uses.includes("rbd")) throw new Error(`the pool ${name} belongs to ${uses.join(", ")}`);
    if (pool.type !== replicated)
      throw new Error(`the pool ${name} is erasure-coded, and block devices need a replicated one`);
    return name;
  }
  if (!rbdPoolAutoCreate)
    throw new Error(`there is no pool ${name}. Create it with 'ceph osd pool create ${name} && rbd pool init ${name}'`);
  try {
    await ceph("osd", "pool", "create", name);
    await ceph("osd", "pool", "application", "enable", name, "rbd");
  } catch (error) {
    throw new Error(`there is no pool ${name}, and it cannot be created: ${messageOf(error)}`, { cause: error });
  }
  return name;
}

async function findFileSystem(wanted: string | undefined, ceph: CephCommand): Promise<string> {
  const all = ((await ceph("fs", "ls")) as readonly { readonly name: string }[]).map(({ name }) => name);
  const name = wanted ?? (all.length === 1 ? all[0] : undefined) ?? defaultFileSystem;
  if (all.includes(name)) return name;
  const remedy = all.length === 0 ? `Create it with 'ceph fs volume create ${name}'` : `There are ${all.join(", ")}`;
  throw new Error(`there is no file system ${name}. ${remedy}`);
}

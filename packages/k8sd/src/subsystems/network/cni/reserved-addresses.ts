import type { Stats } from "node:fs";
import { rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { isMissingFile } from "@k8sd/lib/app-error.ts";
import { contains, isIp, parseCidr, parseIp } from "@k8sd/lib/ip.ts";
import { namesIn, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import type { NodeSpec } from "../../../core/components/component.ts";

interface Reservation {
  readonly address: string;
  /** ID of the Pod's sandbox. */
  readonly owner: string;
  readonly path: string;
}

/** Where the network plugins keep the addresses that they gave to Pods. The last part is the name of k8sd's network. */
const folderOf = ({ paths }: Pick<NodeSpec, "paths">): string => join(paths.cniState, "networks/k8sd");

export async function reservedAddresses(node: Pick<NodeSpec, "paths">): Promise<readonly Reservation[]> {
  const folder = folderOf(node);
  const addresses = (await namesIn(folder)).filter(isIp);
  return Promise.all(
    addresses.map(async (address) => {
      const path = join(folder, address);
      const [owner = ""] = (await readTextOrEmpty(path)).split("\r\n");
      return { address, owner, path };
    }),
  );
}

/** Network, gateway and broadcast address. */
const unusable = 3;
/** The search for lost addresses starts before all addresses are in use. */
const spare = 8;
/** A Pod that is starting has an address before the container runtime lists it. */
const startMs = 600_000;
/** The plugin creates a file and then writes the owner into it. */
const writeMs = 10_000;

/**
 * Releases addresses without an owner, and those of Pods that do not exist any more when few are left. A power cut or a
 * full disk can keep the plugins from releasing them, until no Pod of the node gets an address.
 * @returns the number of released addresses
 */
export async function releaseLostAddresses(
  node: Pick<NodeSpec, "paths" | "network">,
  /** Reads the IDs of all Pods that the container runtime knows. */
  pods: () => Promise<ReadonlySet<string>>,
  now: number,
): Promise<number> {
  const reserved = await reservedAddresses(node);
  const ownerless = await release(
    reserved.filter(({ owner }) => owner === ""),
    // A power cut leaves recent files empty, and the plugin finds the files of a Pod by their content.
    ({ size, mtimeMs }) => size === 0 && Math.abs(now - mtimeMs) >= writeMs,
  );
  const rest = reserved.filter((each) => !ownerless.includes(each));
  if (!isScarce(node.network.nodePodCidrs, rest)) return ownerless.length;
  const known = await pods();
  const lost = await release(
    rest.filter(({ owner }) => /^[0-9a-f]{64}$/.test(owner) && !known.has(owner)),
    ({ mtimeMs }) => now - mtimeMs >= startMs,
  );
  return ownerless.length + lost.length;
}

function isScarce(cidrs: readonly string[], reserved: readonly Reservation[]): boolean {
  const ips = reserved.flatMap(({ address }) => parseIp(address) ?? []);
  return cidrs
    .flatMap((cidr) => parseCidr(cidr) ?? [])
    .some((range) => {
      const used = ips.filter((ip) => contains(range, ip)).length;
      return range.last - range.first + 1n - BigInt(unusable + spare) < BigInt(used);
    });
}

/** @returns the candidates whose files it has deleted */
async function release(
  candidates: readonly Reservation[],
  isDue: (file: Stats) => boolean,
): Promise<readonly Reservation[]> {
  const released: Reservation[] = [];
  for (const candidate of candidates) {
    // The plugin may have deleted the file since.
    const file = await stat(candidate.path).catch((error: unknown) => {
      if (isMissingFile(error)) return undefined;
      throw error;
    });
    if (file === undefined || !isDue(file)) continue;
    await rm(candidate.path, { force: true });
    released.push(candidate);
  }
  return released;
}

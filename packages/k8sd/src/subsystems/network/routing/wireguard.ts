import { rmdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { hostPort } from "@k8sd/lib/address.ts";
import { errorText, isKind } from "@k8sd/lib/app-error.ts";
import { isIpv6 } from "@k8sd/lib/ip.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import { removeFile, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { tryInEmptyNamespace } from "../../../core/host/empty-namespace.ts";
import type { Host } from "../../../core/host/host.ts";

/** The interface through which encrypted packets reach the Pods of other nodes. */
export const wireguardLink = "k8sd-wireguard";
/** UDP. Cilium uses the same port, so that firewalls for it fit. */
export const wireguardPort = 51_871;
/** Headers of WireGuard, and of an IPv6 packet around it. */
const overhead = 80;
/** Linux has no IPv6 on an interface with smaller packets. */
const smallestMtu = 1280;

/** Each node tells on its Node whether it can encrypt packets, or else why not. */
export const encryptionAnnotation = "k8sd.io/encryption";
export const encryptionPossible = "possible";

export interface WireguardPeer {
  readonly publicKey: string;
  /** Address of the node. Without one, WireGuard uses the source of the node's latest packet. */
  readonly address?: string | undefined;
  /** The only ranges and addresses that the node may use. */
  readonly allowed: readonly string[];
  /** Keeps the way through this node's NAT router open. */
  readonly keepsAlive?: true;
}

/** Routers forget a UDP connection after 30 s. */
const keepaliveSeconds = 10;

/** Renders the file that `wg syncconf` reads. */
export function renderWireguard(privateKey: string, peers: readonly WireguardPeer[], port = wireguardPort): string {
  const sections = peers.map(({ publicKey, address, allowed, keepsAlive }) => [
    "[Peer]",
    `PublicKey = ${publicKey}`,
    ...(address === undefined ? [] : [`Endpoint = ${hostPort(address, wireguardPort)}`]),
    `AllowedIPs = ${allowed.join(", ")}`,
    ...(keepsAlive ? [`PersistentKeepalive = ${keepaliveSeconds}`] : []),
  ]);
  const own = ["[Interface]", `PrivateKey = ${privateKey}`, `ListenPort = ${port}`];
  return [own, ...sections].map((lines) => `${lines.join("\n")}\n`).join("\n");
}

/** Packet size of the interface in a network with this one. */
export const wireguardMtu = (outer: number): number => Math.max(outer - overhead, smallestMtu);

type Machine = Pick<Host, "run" | "paths">;

export const hasWireguardLink = ({ paths }: Pick<Host, "paths">): Promise<boolean> =>
  exists(join(paths.root, "sys/class/net", wireguardLink));

/** Provides a file while `wg` reads it. Removes its directory too, unless that was there before. */
async function withConfig<T>(path: string, content: string, read: () => Promise<T>): Promise<T> {
  const hadDirectory = await exists(dirname(path));
  try {
    await writeFileAtomic({ path, content, mode: 0o600 });
    return await read();
  } finally {
    await removeFile(path);
    if (!hadDirectory) {
      await rmdir(dirname(path)).catch(() => {
        // Somebody else has put a file there meanwhile.
      });
    }
  }
}

/**
 * Creates the interface, or corrects the one that exists. Keeps the sessions with other nodes.
 * @param end.config default: keys and peers stay as they are
 */
export async function ensureWireguardLink(
  end: { readonly addresses: readonly string[]; readonly mtu: number; readonly config?: string },
  host: Machine,
  signal: AbortSignal,
): Promise<void> {
  const ip = (...argv: string[]) => host.run(["ip", ...argv], { signal });
  if (!(await hasWireguardLink(host))) await ip("link", "add", wireguardLink, "type", "wireguard");
  const { wireguardConfig: path } = host.paths;
  if (end.config !== undefined) {
    await withConfig(path, end.config, () => host.run(["wg", "syncconf", wireguardLink, path], { signal }));
  }
  for (const own of end.addresses) {
    const [family = "", ...address] = isIpv6(own) ? ["-6", `${own}/128`, "nodad"] : ["-4", `${own}/32`];
    await ip(family, "address", "replace", ...address, "dev", wireguardLink);
  }
  await ip("link", "set", "dev", wireguardLink, "mtu", String(end.mtu), "up");
}

export async function removeWireguardLink(host: Pick<Host, "run">, signal: AbortSignal): Promise<void> {
  await host.run(["ip", "link", "delete", wireguardLink], { signal, okExitCodes: [1] });
}

/** Why this machine cannot encrypt packets; undefined if it can. Changes nothing. */
export async function findWireguardObstacle(host: Machine, signal: AbortSignal): Promise<string | undefined> {
  try {
    // Most machines lack the program, and need no trial.
    await host.run(["wg", "--version"], { signal });
    return await tryWireguard(host, signal);
  } catch (error) {
    signal.throwIfAborted();
    if (isKind(error, "not-found")) return "the program wg is missing, which is in the package wireguard-tools";
    return `a trial of WireGuard failed: ${errorText(error)}`;
  }
}

async function tryWireguard(host: Machine, signal: AbortSignal): Promise<string | undefined> {
  // A program in user space can provide the interface too. An empty configuration adds nothing to it.
  const hasLink = await hasWireguardLink(host);
  const path = `${host.paths.wireguardConfig}.trial`;
  const configure = ["wg", "addconf", wireguardLink, path];
  const script = `ip link add ${wireguardLink} type wireguard; exec "$@"`;
  const failure = await withConfig(path, "[Interface]\n", async () => {
    if (!hasLink) return tryInEmptyNamespace(["sh", "-ec", script, "trial", ...configure], host, { signal });
    await host.run(configure, { signal });
    return undefined;
  });
  if (failure === undefined) return undefined;
  if (/unknown device type|not supported/i.test(failure.reason)) return "its kernel has no WireGuard";
  return `a trial of WireGuard failed: ${failure.reason}`;
}

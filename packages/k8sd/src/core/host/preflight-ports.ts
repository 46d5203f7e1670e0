import { createSocket } from "node:dgram";
import { once } from "node:events";
import { readdir, readFile, readlink } from "node:fs/promises";
import { createServer } from "node:net";
import { basename, join } from "node:path";
import { errorCode, errorText } from "@k8sd/lib/app-error.ts";
import { isIpv6 } from "@k8sd/lib/ip.ts";
import type { Conflict, PortNeed } from "./host.ts";
import { processIds } from "./processes.ts";
import { readSockets } from "./sockets.ts";

/** Finds ports that are needed twice, in use or not usable, by listening on each one for a moment. */
export async function checkPorts(
  needs: readonly PortNeed[],
  proc: string,
  signal: AbortSignal,
): Promise<readonly Conflict[]> {
  const wanted = needs.filter(({ port }) => port !== 0);
  const groups = Map.groupBy(wanted, ({ protocol, port }) => `${protocol} ${port}`);
  const found = await Promise.all([...groups.values()].map((group) => checkOnePort(group, signal)));
  const taken = found.flat().filter(({ code }) => code === "EADDRINUSE");
  const owners =
    taken.length === 0
      ? new Map<string, string>()
      : await findOwners(
          taken.map(({ need }) => need),
          proc,
        );
  signal.throwIfAborted();
  return [...neededTwice(wanted), ...found.flat().map((failed) => describe(failed, owners))];
}

interface FailedPort {
  readonly need: PortNeed;
  readonly code: string;
  readonly reason: string;
}

/** Ports that two of our own services are configured with. */
function neededTwice(needs: readonly PortNeed[]): readonly Conflict[] {
  const conflicts: Conflict[] = [];
  needs.forEach((need, index) => {
    const other = needs.slice(0, index).find((earlier) => overlap(earlier, need));
    if (other === undefined || other.service === need.service) return;
    conflicts.push({
      message: `port ${need.port} is needed by ${other.service} and by ${need.service}`,
      remedy: `Give ${need.service} another port.`,
      ...(need.field === undefined ? {} : { field: need.field }),
    });
  });
  return conflicts;
}

function overlap(a: PortNeed, b: PortNeed): boolean {
  if (a.protocol !== b.protocol || a.port !== b.port) return false;
  return a.address === undefined || b.address === undefined || a.address === b.address;
}

async function checkOnePort(group: readonly PortNeed[], signal: AbortSignal): Promise<readonly FailedPort[]> {
  const failed: FailedPort[] = [];
  // One after the other: our own attempts on all addresses and on a single one would collide.
  for (const need of group) {
    signal.throwIfAborted();
    const error = await listenError(need);
    if (error !== undefined) failed.push({ need, ...error });
  }
  return failed;
}

async function listenError(need: PortNeed): Promise<{ code: string; reason: string } | undefined> {
  for (const address of need.address === undefined ? ["::", "0.0.0.0"] : [need.address]) {
    const failure = await attempt(() =>
      need.protocol === "tcp" ? listenTcp(need.port, address) : listenUdp(need.port, address),
    );
    // On a host without IPv6 the attempt on 0.0.0.0 decides.
    const noIpv6 =
      need.address === undefined && address === "::" && failure?.code !== "EADDRINUSE" && failure?.code !== "EACCES";
    if (failure !== undefined && !noIpv6) return failure;
  }
  return undefined;
}

async function attempt(listen: () => Promise<void>): Promise<{ code: string; reason: string } | undefined> {
  try {
    await listen();
    return undefined;
  } catch (error) {
    return { code: String(errorCode(error)), reason: errorText(error) };
  }
}

async function listenTcp(port: number, host: string): Promise<void> {
  const server = createServer();
  server.listen({ port, host, exclusive: true });
  await once(server, "listening");
  await new Promise<void>((resolve) => server.close(() => resolve()));
}

async function listenUdp(port: number, address: string): Promise<void> {
  const socket = createSocket(isIpv6(address) ? "udp6" : "udp4");
  try {
    socket.bind({ port, address, exclusive: true });
    await once(socket, "listening");
  } finally {
    socket.close();
  }
}

function describe({ need, code, reason }: FailedPort, owners: ReadonlyMap<string, string>): Conflict {
  const field = need.field === undefined ? {} : { field: need.field };
  const port = `port ${need.port} (needed by: ${need.service})`;
  switch (code) {
    case "EADDRINUSE": {
      const owner = owners.get(`${need.protocol} ${need.port}`);
      return {
        message: `${port} is already in use${owner === undefined ? "" : ` by ${owner}`}`,
        remedy:
          owner === undefined
            ? "Stop the program that uses it or choose another port."
            : `Stop ${owner} or choose another port.`,
        ...field,
      };
    }
    case "EADDRNOTAVAIL":
      return {
        message: `${port} cannot be used: ${need.address} is no address of this machine`,
        remedy: "Choose an address of this machine.",
        ...field,
      };
    case "EACCES":
      return { message: `${port} cannot be used: permission denied`, remedy: "Run as root.", ...field };
    default:
      return { message: `${port} cannot be used: ${reason}`, remedy: "Choose another port or address.", ...field };
  }
}

/** "name (pid N)" by "protocol port", from the kernel's socket tables and the open files of all processes. */
async function findOwners(needs: readonly PortNeed[], proc: string): Promise<ReadonlyMap<string, string>> {
  const wanted = new Set(needs.map(({ protocol, port }) => `${protocol} ${port}`));
  const portOfInode = new Map<string, string>();
  for (const protocol of ["tcp", "udp"] as const) {
    for (const { inode, localPort } of await readSockets(protocol, "listening", proc)) {
      if (wanted.has(`${protocol} ${localPort}`)) portOfInode.set(inode, `${protocol} ${localPort}`);
    }
  }
  const owners = new Map<string, string>();
  const pids = await processIds(proc);
  await Promise.all(
    pids.map(async (pid) => {
      for (const inode of await socketsOf(join(proc, String(pid), "fd"))) {
        const port = portOfInode.get(inode);
        if (port === undefined || owners.has(port)) continue;
        owners.set(port, `${await nameOf(join(proc, String(pid)))} (pid ${pid})`);
      }
    }),
  );
  return owners;
}

/** The program's file name; `comm` may be the name of a thread. */
async function nameOf(process: string): Promise<string> {
  const file = await readlink(join(process, "exe")).catch(() => "");
  if (file !== "") return basename(file.replace(/ \(deleted\)$/, ""));
  return (await readFile(join(process, "comm"), "utf8").catch(() => "unknown")).trim();
}

async function socketsOf(directory: string): Promise<readonly string[]> {
  // The process may have ended meanwhile.
  const names = await readdir(directory).catch(() => []);
  const links = await Promise.all(names.map((name) => readlink(join(directory, name)).catch(() => "")));
  return links.flatMap((link) => /^socket:\[(\d+)\]$/.exec(link)?.[1] ?? []);
}

import { readFile } from "node:fs/promises";
import { endianness } from "node:os";
import { join } from "node:path";
import { ipText } from "@k8sd/lib/ip.ts";

export interface Socket {
  readonly localAddress: string;
  readonly localPort: number;
  readonly remotePort: number;
  readonly inode: string;
}

/** States in the kernel's tables. A UDP socket that is not connected counts as closed. */
const states = { tcp: { listening: "0A", connected: "01" }, udp: { listening: "07", connected: "01" } };

/** The IPv4 and IPv6 sockets of this process's network namespace. */
export async function readSockets(
  protocol: "tcp" | "udp",
  state: "listening" | "connected",
  proc = "/proc",
): Promise<readonly Socket[]> {
  // A kernel without IPv6 has no table for it.
  const tables = ["", "6"].map((family) => readFile(join(proc, "net", protocol + family), "utf8").catch(() => ""));
  return (await Promise.all(tables)).flatMap((table) =>
    table.split("\n").flatMap((line) => {
      const [, local = "", remote = "", found, , , , , , inode] = line.trim().split(/\s+/);
      if (found !== states[protocol][state] || inode === undefined) return [];
      return [{ localAddress: addressOf(local), localPort: portOf(local), remotePort: portOf(remote), inode }];
    }),
  );
}

const portOf = (field: string): number => Number.parseInt(field.slice(field.indexOf(":") + 1), 16);

/** The kernel prints an address as 32-bit words in the machine's byte order. */
function addressOf(field: string): string {
  const bytes = Buffer.from(field.slice(0, field.indexOf(":")), "hex");
  return ipText(endianness() === "LE" ? bytes.swap32() : bytes);
}

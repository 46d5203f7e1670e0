import { readFile } from "node:fs/promises";
import { endianness } from "node:os";
import { errorCode } from "@k8sd/lib/app-error.ts";
import { ipText, isLoopback } from "@k8sd/lib/ip.ts";

const tables = ["tcp", "tcp6", "udp", "udp6"];

/** The ports at which this machine accepts traffic from others, as `22/TCP`. */
export async function listeningPorts(): Promise<readonly string[]> {
  const read = async (table: string): Promise<readonly string[]> => {
    const text = await readFile(`/proc/net/${table}`, "utf8").catch((error: unknown) => {
      // IPv6 is switched off.
      if (errorCode(error) === "ENOENT") return "";
      throw error;
    });
    return parseSockets(text, table.startsWith("tcp") ? "TCP" : "UDP");
  };
  return [...new Set((await Promise.all(tables.map(read))).flat())];
}

/** The kernel's codes of a listening TCP socket and of an unconnected UDP socket. */
const waiting = { TCP: "0A", UDP: "07" } as const;

export function parseSockets(table: string, protocol: keyof typeof waiting): readonly string[] {
  return table.split("\n").flatMap((line) => {
    const [, local = "", , state] = line.trim().split(/\s+/);
    const [address = "", port = ""] = local.split(":");
    if (state !== waiting[protocol]) return [];
    const bytes = Buffer.from(address, "hex");
    const host = ipText(endianness() === "LE" ? bytes.swap32() : bytes).replace(/^::ffff:(?=\d+\.)/, "");
    return isLoopback(host) ? [] : [`${Number.parseInt(port, 16)}/${protocol}`];
  });
}

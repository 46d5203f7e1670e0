import { z } from "zod";
import { bridgeName } from "../../../core/components/cni-config.ts";
import type { Host } from "../../../core/host/host.ts";
import { readPodResults } from "./pod-results.ts";

const cached = z.object({
  result: z.object({ interfaces: z.array(z.object({ name: z.string(), sandbox: z.string().optional() })) }),
});

/** Names of the interfaces on the machine's side, from a result that the container runtime keeps. */
function interfacesOutside(text: string): readonly string[] {
  try {
    const { interfaces } = cached.parse(JSON.parse(text)).result;
    return interfaces.flatMap(({ name, sandbox }) => (sandbox ? [] : [name]));
  } catch {
    return [];
  }
}

/**
 * Connects the Pods of this node to their bridge again, after the bridge was deleted or a restart of the machine's network
 * detached their interfaces. The bridge itself must exist.
 * @returns the number of interfaces that were not connected
 */
export async function reconnectPods(host: Pick<Host, "run" | "paths">, signal: AbortSignal): Promise<number> {
  const { stdout } = await host.run(["ip", "-o", "link", "show", "type", "veth"], { signal });
  const loose = stdout.split("\n").flatMap((line) => {
    const name = /^\d+: ([^@:]+)/.exec(line)?.[1];
    return name === undefined || / master /.test(line) ? [] : [name];
  });
  if (loose.length === 0) return 0;
  // Other programs on the machine create similar interfaces. Interfaces with a sandbox are inside a Pod; their name, eth0, is
  // often also the name of the machine's own interface.
  const outside = new Set((await readPodResults(host.paths)).flatMap(interfacesOutside));
  const ours = loose.filter((name) => outside.has(name));
  for (const name of ours) {
    await host.run(["ip", "link", "set", name, "master", bridgeName, "up"], { signal });
    await host.run(["ip", "link", "set", name, "type", "bridge_slave", "hairpin", "on"], { signal });
  }
  return ours.length;
}

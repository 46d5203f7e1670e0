import { isIp } from "@k8sd/lib/ip.ts";
import { z } from "zod";
import { bridgeName } from "../../../core/components/cni-config.ts";
import type { Paths } from "../../../core/host/paths.ts";
import { readPodResults } from "./pod-results.ts";

/** The connection of a Pod to the bridge of its node. */
export interface PodLink {
  readonly uid: string;
  readonly addresses: readonly string[];
  /** Name of the interface on the machine's side. */
  readonly port: string | undefined;
  /** MAC address of the interface in the Pod. */
  readonly mac: string | undefined;
}

const link = z.object({
  name: z.string().regex(/^[\w.-]+$/),
  mac: z.mac().optional().catch(undefined),
  sandbox: z.string().optional(),
});
const remembered = z.object({
  cniArgs: z.array(z.tuple([z.string(), z.string()])),
  result: z.object({ ips: z.array(z.object({ address: z.string() })), interfaces: z.array(link).catch([]) }),
});

/**
 * Reads what the network plugins gave to the Pods of this node. It is there before a Pod's first program runs, and the API server
 * learns the addresses a second later.
 */
export async function readPodLinks(paths: Pick<Paths, "cniState">): Promise<readonly PodLink[]> {
  return (await readPodResults(paths)).flatMap((text) => parse(text) ?? []);
}

/** @returns undefined for a file that is still being written, and for the network of something else than a Pod */
function parse(text: string): PodLink | undefined {
  try {
    const { cniArgs, result } = remembered.parse(JSON.parse(text));
    const uid = cniArgs.find(([key]) => key === "K8S_POD_UID")?.[1];
    if (uid === undefined) return undefined;
    return {
      uid,
      addresses: result.ips.map(({ address }) => address.replace(/\/\d+$/, "")).filter(isIp),
      // Later plugins append interfaces of their own.
      port: result.interfaces.find(({ name, sandbox }) => !sandbox && name !== bridgeName)?.name,
      mac: result.interfaces.find(({ sandbox }) => sandbox)?.mac,
    };
  } catch {
    return undefined;
  }
}

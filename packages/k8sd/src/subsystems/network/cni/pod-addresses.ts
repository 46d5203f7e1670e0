import { z } from "zod";
import type { Paths } from "../../../core/host/paths.ts";
import { readPodResults } from "./pod-results.ts";

const remembered = z.object({
  cniArgs: z.array(z.tuple([z.string(), z.string()])),
  result: z.object({ ips: z.array(z.object({ address: z.string() })) }),
});

/**
 * Reads the addresses that the network plugins gave to Pods of this node, by the Pod's UID. They are there before a Pod's first program
 * runs, and the API server learns them a second later.
 */
export async function readPodAddresses(
  paths: Pick<Paths, "cniState">,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const found = new Map<string, readonly string[]>();
  for (const text of await readPodResults(paths)) {
    const pod = parse(text);
    if (pod !== undefined) found.set(pod.uid, [...(found.get(pod.uid) ?? []), ...pod.addresses]);
  }
  return found;
}

/** @returns undefined for a file that is still being written, and for the network of something else than a Pod */
function parse(text: string): { readonly uid: string; readonly addresses: readonly string[] } | undefined {
  try {
    const { cniArgs, result } = remembered.parse(JSON.parse(text));
    const uid = cniArgs.find(([key]) => key === "K8S_POD_UID")?.[1];
    const addresses = result.ips.map(({ address }) => address.replace(/\/\d+$/, ""));
    return uid === undefined ? undefined : { uid, addresses };
  } catch {
    return undefined;
  }
}

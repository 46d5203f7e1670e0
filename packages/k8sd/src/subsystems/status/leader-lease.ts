import { readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { parse } from "yaml";
import type { Paths } from "../../core/host/paths.ts";
import { readArgs } from "../../core/host/services/read-args.ts";

export interface LeaseRef {
  readonly namespace: string;
  readonly name: string;
}

interface LeaderElection {
  readonly leaderElect?: boolean;
  readonly resourceNamespace?: string;
  readonly resourceName?: string;
}

/**
 * The lease that the leader of a component renews. Reads the argument file, because users may edit it.
 * @returns undefined when leader election is switched off
 */
export async function leaderLease(
  component: string,
  paths: Pick<Paths, "args" | "snap" | "snapCommon">,
): Promise<LeaseRef | undefined> {
  const args = await readArgs(paths, component);
  const config = args.get("--config");
  const file = config === undefined ? {} : await readElection(config);
  // As in the components, a flag wins over the file.
  const elects = args.has("--leader-elect")
    ? !/^(false|f|0)$/i.test(args.get("--leader-elect") ?? "")
    : file !== undefined && file.leaderElect !== false;
  if (!elects) return undefined;
  return {
    namespace: args.get("--leader-elect-resource-namespace") ?? file?.resourceNamespace ?? "kube-system",
    name: args.get("--leader-elect-resource-name") ?? file?.resourceName ?? component,
  };
}

/** @returns undefined when the file cannot be read, so that nothing is known about the lease */
async function readElection(path: string): Promise<LeaderElection | undefined> {
  try {
    const content = parse(await readTextOrEmpty(path)) as { readonly leaderElection?: LeaderElection } | null;
    return content === null ? undefined : (content.leaderElection ?? {});
  } catch {
    return undefined;
  }
}

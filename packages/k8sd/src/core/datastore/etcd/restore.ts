import { rm } from "node:fs/promises";
import { join } from "node:path";
import { exists } from "@k8sd/lib/read-file.ts";
import type { Host } from "../../host/host.ts";

export interface RestoreOptions {
  /** Directory of programs. */
  readonly bin: string;
  /** An etcd database: a snapshot, or the file of a stopped member. */
  readonly from: string;
  readonly to: string;
  readonly name: string;
  readonly peerUrl: string;
  /** Gives cluster and member new IDs, so that members of the old cluster cannot connect. */
  readonly clusterToken: string;
  /** Added to the revision. Default: enough to exceed every revision that clients can know. */
  readonly bump?: number;
  readonly signal: AbortSignal;
}

/**
 * More writes than any cluster makes between a backup and its restore. All revisions that clients know are below the new ones,
 * so their old watches end with "compacted" and they read everything again.
 */
export const revisionLeap = 1_000_000_000;
/** Enough for gigabytes on a slow disk. */
const restoreMs = 15 * 60_000;

/** Creates the data directory of a cluster with one member. */
export async function restoreEtcd(run: Host["run"], options: RestoreOptions): Promise<void> {
  const { bin, from, to, name, peerUrl, clusterToken, bump = revisionLeap, signal } = options;
  await rm(to, { recursive: true, force: true });
  await run(
    [
      await restoreProgram(bin),
      ...["snapshot", "restore", from, "--skip-hash-check"],
      ...["--bump-revision", String(bump), "--mark-compacted"],
      ...["--name", name, "--initial-cluster", `${name}=${peerUrl}`, "--initial-advertise-peer-urls", peerUrl],
      ...["--initial-cluster-token", clusterToken, "--data-dir", to],
    ],
    { signal, timeoutMs: restoreMs, env: { ETCDCTL_API: "3" } },
  );
}

/** The program with `snapshot restore`: etcdutl since etcd 3.6, etcdctl before. */
export async function restoreProgram(bin: string): Promise<string> {
  const utility = join(bin, "etcdutl");
  return (await exists(utility)) ? utility : join(bin, "etcdctl");
}

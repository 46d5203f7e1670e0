import { parseVersion } from "@k8sd/lib/version.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import type { Obstacle } from "./compare-versions.ts";

/** The API server's metrics are megabytes in a large cluster, and nodes report every few seconds. */
const keptMs = 60_000;
const metric = /^apiserver_requested_deprecated_apis\{(.*)\} 1$/gm;

/** Finds versions of the API that clients have used since the API server's start, and that another Kubernetes does not serve. */
export function findRemovedApis(kube: () => Promise<KubeClient>) {
  let last: { readonly metrics: string; readonly until: number } | undefined;

  async function readMetrics(signal: AbortSignal): Promise<string> {
    if (last !== undefined && performance.now() < last.until) return last.metrics;
    const all = await (await kube()).raw("/metrics", { signal });
    const metrics = (all.match(metric) ?? []).join("\n");
    last = { metrics, until: performance.now() + keptMs };
    return metrics;
  }

  return async (kubernetes: string | undefined, signal: AbortSignal): Promise<readonly Obstacle[]> => {
    // Without an API server, the node is not ready, and that keeps the upgrade from its beginning.
    const metrics = await readMetrics(signal).catch(() => {
      signal.throwIfAborted();
      return "";
    });
    return removedIn(metrics, kubernetes);
  };
}

/** @param metrics in the text format of Prometheus */
export function removedIn(metrics: string, kubernetes: string | undefined): readonly Obstacle[] {
  const target = parseVersion(kubernetes);
  if (target === undefined) return [];
  const found = [...metrics.matchAll(metric)].flatMap(([, labels = ""]) => {
    const label = (name: string): string => new RegExp(`(?:^|,)${name}="([^"]*)"`).exec(labels)?.[1] ?? "";
    const removed = parseVersion(`${label("removed_release")}.0`);
    if (removed === undefined || removed.major !== target.major || removed.minor > target.minor) return [];
    return [`${label("group") && `${label("group")}/`}${label("version")} ${label("resource")}`];
  });
  return [...new Set(found)].sort().map((api) => ({
    reason: `clients use the API ${api}, which Kubernetes ${target.major}.${target.minor} does not serve`,
    remedy: "Change them to a newer version of it, then restart kube-apiserver there, which remembers them until then.",
  }));
}

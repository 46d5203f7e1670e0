import { orAborted } from "@k8sd/lib/wait.ts";
import { followObjects } from "../../../core/kube/follow-objects.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { pods } from "../../../core/kube/resources.ts";
import { startProblem } from "../../features/common/rollout.ts";
import { openCluster, orAbsent } from "./cluster.ts";
import { type Judged, judgeOf } from "./judge-health.ts";
import { kindOf, type ObjectId, titleOf } from "./object-id.ts";

export interface Health {
  /** Names each object that is missing or unhealthy, with the reason. */
  problems(ids: readonly ObjectId[], signal: AbortSignal): Promise<readonly string[]>;
}

interface Verdict {
  readonly problem: string | undefined;
  /** Selects its Pods. */
  readonly selector: string;
}
type Verdicts = ReadonlyMap<string, Verdict>;

export interface HealthWatch extends Health {
  /** Makes the next answer as new as the API server's state, which a caller needs after its own changes. */
  refresh(): void;
}

/** Watches each kind that an add-on has, once for all add-ons and from its first use until the signal. */
export function watchHealth(kube: () => Promise<KubeClient>, changed: () => void, until: AbortSignal): HealthWatch {
  const watches = new Map<string, { verdicts: Promise<Verdicts>; readonly stop: AbortController }>();

  function verdictsOf(type: ObjectId, judge: (object: Judged) => string | undefined): Promise<Verdicts> {
    const key = kindOf(type);
    const known = watches.get(key);
    if (known !== undefined) return known.verdicts;
    const first = Promise.withResolvers<Verdicts>();
    const watch = { verdicts: first.promise, stop: new AbortController() };
    watches.set(key, watch);
    const signal = AbortSignal.any([until, watch.stop.signal]);
    const reduce = (object: Judged): Verdict => ({
      problem: judge(object),
      selector: Object.entries(object.spec?.selector?.matchLabels ?? {})
        .map((pair) => pair.join("="))
        .join(","),
    });
    const seen = (verdicts: Verdicts): void => {
      first.resolve(verdicts);
      watch.verdicts = Promise.resolve(verdicts);
      changed();
    };
    const follow = async (): Promise<void> => {
      const client = await kube();
      const resource = await openCluster(client, signal).discovery.ofKind(type);
      if (resource === undefined) first.resolve(new Map());
      else await followObjects(client, resource, reduce, seen, signal);
    };
    const ended = (): void => void (watches.get(key) === watch && watches.delete(key));
    follow().then(ended, (error: unknown) => {
      ended();
      // A caller that waits for a refreshed watch continues with the new one.
      if (watch.stop.signal.aborted && !until.aborted) first.resolve(verdictsOf(type, judge));
      else first.reject(error);
      changed();
    });
    // Nobody may wait for it any more.
    first.promise.catch(() => undefined);
    return first.promise;
  }

  async function podProblem(id: ObjectId, { selector }: Verdict, signal: AbortSignal): Promise<string | undefined> {
    const [client, { namespace }] = [await kube(), id];
    if (kindOf(id) === "Pod") return startProblem((await client.get(pods, id, { signal }).catch(orAbsent)) ?? {});
    if (selector === "" || namespace === undefined) return undefined;
    const { items } = await client.list(pods, { namespace, labelSelector: selector, signal });
    return items.map(startProblem).find((each) => each !== undefined);
  }

  return {
    refresh() {
      for (const { stop } of watches.values()) stop.abort();
      watches.clear();
    },
    async problems(ids, signal) {
      const found: string[] = [];
      for (const id of ids) {
        const judge = judgeOf(id);
        if (judge === undefined) continue;
        const verdict = (await orAborted(verdictsOf(id, judge), signal)).get(`${id.namespace ?? ""}/${id.name}`);
        // Kubernetes may delete a Job that has finished.
        if (verdict === undefined && id.kind !== "Job") found.push(`${titleOf(id)} is missing`);
        if (verdict?.problem === undefined) continue;
        const cause = found.length === 0 ? await podProblem(id, verdict, signal) : undefined;
        found.push([titleOf(id), verdict.problem, ...(cause === undefined ? [] : [cause])].join(": "));
      }
      return found;
    },
  };
}

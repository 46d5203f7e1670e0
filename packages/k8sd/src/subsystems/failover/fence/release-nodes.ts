import type { FailoverLevel } from "../../../core/config/failover.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { type Node, nodes, pods } from "../../../core/kube/resources.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import type { Changes } from "../changes.ts";
import { executeStep } from "../execute-step.ts";
import { leavesFencedNode } from "../movable-pods.ts";
import { type RecordDeps, recordDecision } from "../record-decision.ts";
import { fencedLabel, fencingAnnotation, isFencedByUs, outOfService } from "./marks.ts";

export interface ReleaseDeps extends RecordDeps {
  readonly level: () => FailoverLevel;
  /** The members that the mesh knows to be alive, including this one. */
  readonly alive: () => readonly { readonly name: string }[];
  readonly kube: () => Promise<KubeClient>;
  /** Of the level, and returns of members. */
  readonly changes: Changes;
}

/** Another control plane may taint a node just after its return. */
const fencedPeriodMs = 30_000;
const restMs = 1_000;

/** On control planes: puts fenced nodes back into service when they return. At any level, because it may have changed since. */
export function releaseNodes(deps: ReleaseDeps): Controller {
  /** @returns false while Pods have to go first */
  async function release(node: Node, kube: KubeClient, signal: AbortSignal): Promise<boolean> {
    const { name = "", resourceVersion } = node.metadata ?? {};
    const { items } = await kube.list(pods, { fieldSelector: `spec.nodeName=${name}`, signal });
    const left = items.filter(leavesFencedNode);
    // Its kubelet must not start a Pod that another control plane is about to delete.
    if (left.length > 0 && isFencedByUs(node)) {
      if (!isFencedByUs(await kube.get(nodes, { name }, { signal }))) return false;
      const { changed, errors } = await executeStep(
        { kind: "delete-pods", pods: left },
        { kube, node, now: deps.now(), signal },
      );
      if (changed.length > 0)
        await recordDecision(
          { kind: "delete-pods", node, pods: changed, evidence: `${name} is fenced` },
          kube,
          deps,
          signal,
        );
      if (errors.length > 0) throw errors[0];
      return false;
    }
    const taints = (node.spec?.taints ?? []).filter(
      ({ key, value }) => key !== outOfService.key || value !== outOfService.value,
    );
    const metadata = { resourceVersion, labels: { [fencedLabel]: null }, annotations: { [fencingAnnotation]: null } };
    await kube.patch(nodes, { name }, { metadata, spec: { taints } }, { signal });
    await recordDecision(
      { kind: "release-node", node, pods: [], evidence: `${name} is alive again` },
      kube,
      deps,
      signal,
    );
    return true;
  }

  return {
    name: "release-nodes",
    reconcile: async (signal) => {
      using next = deps.changes.next();
      const kube = await deps.kube();
      const { items } = await kube.list(nodes, { labelSelector: fencedLabel, signal });
      const returned = items.filter(({ metadata }) => deps.alive().some(({ name }) => name === metadata?.name));
      const released = await Promise.all(returned.map((node) => release(node, kube, signal)));
      const periodMs = deps.level() === "fenced" ? fencedPeriodMs : Number.POSITIVE_INFINITY;
      if (!released.includes(false)) await next.wait(periodMs, signal);
      return restMs;
    },
  };
}

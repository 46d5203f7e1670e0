import { overlap, parseCidr } from "@k8sd/lib/ip.ts";
import type { NodeSpec } from "../../core/components/component.ts";
import { type Labels, protectedNodeLabels } from "../../core/components/node-labels.ts";
import { nodeSubnet } from "../../core/config/pod-ranges.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { type Node, nodes } from "../../core/kube/resources.ts";
import type { Ledger } from "../../core/ledger/ledger.ts";
import type { MemberRecord } from "../../core/ledger/records.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { onObjects } from "../../core/operations/on-objects.ts";
import { resyncMs } from "../../core/operations/triggers.ts";
import type { KnownMember } from "../../core/peers/roster.ts";

/** kubelet sets a worker's other labels itself. */
const workerLabels: Labels = { "node-role.kubernetes.io/worker": "" };

interface WantedNode {
  readonly name: string;
  readonly labels: Labels;
  readonly podCidrs: readonly string[];
}

/**
 * Keeps role labels and Pod ranges on the Nodes, which kubelet may not set itself. Each control plane does it for
 * itself and for the workers.
 */
export function labelNodes(
  node: () => NodeSpec,
  deps: {
    readonly kube: () => Promise<KubeClient>;
    readonly members: () => readonly KnownMember[];
    readonly ledger: () => Promise<Pick<Ledger, "members">>;
  },
): Controller {
  async function label(
    { name, labels, podCidrs }: WantedNode,
    node: Node | undefined,
    kube: KubeClient,
    signal: AbortSignal,
  ): Promise<void> {
    // Its registration causes another run.
    if (node === undefined) return;
    const missing = Object.fromEntries(
      Object.entries(labels).filter(([key, value]) => node.metadata?.labels?.[key] !== value),
    );
    const wantsRange = podCidrs.length > 0 && node.spec?.podCIDR === undefined;
    if (Object.keys(missing).length === 0 && !wantsRange) return;
    const spec = wantsRange ? { spec: { podCIDR: podCidrs[0], podCIDRs: podCidrs } } : {};
    await kube.patch(nodes, { name }, { metadata: { labels: missing }, ...spec }, { signal });
  }

  return {
    name: "label-nodes",
    triggers: [
      onObjects(deps.kube, {
        resource: nodes,
        relevant: ({ metadata, spec }) => [metadata?.uid, metadata?.labels, spec?.podCIDR],
      }),
    ],
    reconcile: async (signal) => {
      const kube = await deps.kube();
      const spec = node();
      const members = needsRanges(spec) ? await (await deps.ledger()).members(signal) : [];
      const ranges = rangesOf(spec, members);
      const own = {
        name: spec.name,
        labels: protectedNodeLabels(spec),
        podCidrs: ranges.get(spec.name) ?? spec.network.nodePodCidrs,
      };
      const workers = deps
        .members()
        .filter(({ role, state }) => role === "worker" && state === "active")
        .map(({ name, podCidrs }) => ({ name, labels: workerLabels, podCidrs: ranges.get(name) ?? podCidrs }));
      const { items } = await kube.list(nodes, { signal });
      const byName = new Map(items.map((each) => [each.metadata?.name, each]));
      await Promise.all([own, ...workers].map((wanted) => label(wanted, byName.get(wanted.name), kube, signal)));
      return resyncMs;
    },
  };
}

/**
 * Networks of the user, such as flannel, look for the Pod range of a node in its Node. False when kube-controller-manager or a cloud
 * assigns the ranges.
 */
function needsRanges({ network, kubelet, extraArgs }: NodeSpec): boolean {
  const allocates = extraArgs["kube-controller-manager"]?.["--allocate-node-cidrs"] !== undefined;
  return !(network.builtIn || kubelet.cloudProvider !== undefined || allocates);
}

/** Ranges by the name of the node. A node for which `pod-cidr` has no space gets none. */
export function rangesOf(
  { network }: Pick<NodeSpec, "network">,
  members: readonly Pick<MemberRecord, "name" | "state" | "podSubnetIndex">[],
): ReadonlyMap<string, readonly string[]> {
  return new Map(
    members.flatMap(({ name, state, podSubnetIndex }) => {
      if (state !== "active" || podSubnetIndex === undefined) return [];
      const pairs = network.podCidrs.map((text) => [text, nodeSubnet(text, podSubnetIndex)] as const);
      const isInside = pairs.every(([all, own]) => {
        const [range, part] = [parseCidr(all), parseCidr(own)];
        return range !== undefined && part !== undefined && overlap(range, part);
      });
      return isInside ? [[name, pairs.map(([, own]) => own)] as const] : [];
    }),
  );
}

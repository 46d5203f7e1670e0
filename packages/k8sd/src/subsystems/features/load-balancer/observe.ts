import { annotation } from "../../../core/config/annotations.ts";
import { bgpPeers } from "../../../core/config/bgp-peers.ts";
import { advertisesAllPools } from "../../../core/config/load-balancer.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import { fieldManager, type KubeClient } from "../../../core/kube/kube-client.ts";
import { events, type KubeObject, nodes, type Resource } from "../../../core/kube/resources.ts";
import type { FeatureFacts, Observation } from "../common/feature.ts";
import { rolloutProblem } from "../common/rollout.ts";
import { ownAnnouncement, poolAddresses } from "./announcements.ts";
import { controllerRef, speakerRef } from "./metallb.ts";
import { namespace } from "./rights.ts";

type Reader = Pick<KubeClient, "get" | "list">;

const setting = (plural: string): Resource<KubeObject> => ({
  api: "/apis/metallb.io/v1beta1",
  plural,
  namespaced: true,
});

interface SettingsState extends KubeObject {
  readonly status?: { readonly result?: string; readonly errorSummary?: string };
}
const settingsStates: Resource<SettingsState> = {
  api: "/apis/metallb.io/v1beta1",
  plural: "configurationstates",
  namespaced: true,
};

/** Load balancers never use nodes with this label. */
export const excludedLabel = "node.kubernetes.io/exclude-from-external-load-balancers";

/** Checks that Services can get an address and that a node can announce it. */
export async function observeLoadBalancer(
  { config }: Pick<FeatureFacts, "config">,
  kube: Reader,
  signal: AbortSignal,
): Promise<Observation> {
  const reason =
    (await rolloutProblem(kube, controllerRef, signal)) ??
    (await rolloutProblem(kube, speakerRef, signal)) ??
    (await settingsProblem(kube, signal)) ??
    (await announcementProblem(config, kube, signal)) ??
    (await nodeProblem(kube, signal)) ??
    (await interfaceProblem(config, kube, signal));
  return reason === undefined ? { working: true, message: modeMessage(config) } : { working: false, reason };
}

/** The texts of Canonical Kubernetes. BGP is named when both modes are enabled. */
export function modeMessage(config: ClusterConfig): string {
  const lb = config["load-balancer"];
  if (lb["bgp-mode"] !== true) return `enabled, ${lb["l2-mode"] === true ? "L2" : "Unknown"} mode`;
  if (config.annotations?.[annotation.bgpPeers] === undefined) return "enabled, BGP mode";
  const ignored = lb["bgp-peer-address"] ? " - warning: single-peer typed keys are ignored" : "";
  return `enabled, BGP mode (alpha)${ignored}`;
}

/** MetalLB keeps its previous settings when it refuses the new ones, for example because a user's pool overlaps. */
async function settingsProblem(kube: Reader, signal: AbortSignal): Promise<string | undefined> {
  const { items } = await kube.list(settingsStates, { namespace, signal });
  const refused = items.find(({ status }) => status?.result === "Invalid")?.status;
  return refused === undefined
    ? undefined
    : `MetalLB refuses its settings: ${refused.errorSummary ?? "it does not say why"}`;
}

/** Users can also create MetalLB's objects themselves. k8sd's own announcement covers k8sd's own pool alone. */
async function announcementProblem(
  config: ClusterConfig,
  kube: Reader,
  signal: AbortSignal,
): Promise<string | undefined> {
  const lb = config["load-balancer"];
  const hasRouter = bgpPeers(config).length > 0;
  const hasAddresses = poolAddresses(lb).length > 0;
  if (!hasAddresses && !(await hasOthers(["ipaddresspools"], kube, signal))) {
    return "there are no addresses for Services. Set load-balancer.cidrs to unused addresses in the network of the nodes.";
  }
  if (hasAddresses ? lb["l2-mode"] === true || hasRouter : hasRouter && advertisesAllPools(config)) return undefined;
  if (await hasOthers(["l2advertisements", "bgpadvertisements"], kube, signal)) return undefined;
  if (!hasAddresses) {
    return "no node announces the addresses of your IPAddressPool. Create an L2Advertisement for it, or set load-balancer.cidrs.";
  }
  return lb["bgp-mode"] === true
    ? `no router learns the addresses: the annotation ${annotation.bgpPeers} is empty. Add a peer, or set load-balancer.l2-mode to true.`
    : "no node announces the addresses. Set load-balancer.l2-mode or load-balancer.bgp-mode to true.";
}

async function hasOthers(types: readonly string[], kube: Reader, signal: AbortSignal): Promise<boolean> {
  for (const type of types) {
    const { items } = await kube.list(setting(type), { namespace, signal });
    if (items.some(({ metadata }) => metadata?.name !== ownAnnouncement.name)) return true;
  }
  return false;
}

async function nodeProblem(kube: Reader, signal: AbortSignal): Promise<string | undefined> {
  const { items } = await kube.list(nodes, { signal });
  return items.some(({ metadata }) => metadata?.labels?.[excludedLabel] === undefined)
    ? undefined
    : `all nodes have the label ${excludedLabel}. Remove it from the nodes that may announce addresses.`;
}

/** Kubernetes does not know the interfaces of its nodes, but MetalLB reports when it finds none of the chosen ones. */
async function interfaceProblem(config: ClusterConfig, kube: Reader, signal: AbortSignal): Promise<string | undefined> {
  const { "l2-mode": l2, "l2-interfaces": interfaces = [] } = config["load-balancer"];
  if (l2 !== true || interfaces.length === 0) return undefined;
  const { items } = await kube.list(events, { fieldSelector: "reason=announceFailed", signal });
  if (items.length === 0) return undefined;
  const { metadata } = await kube.get(setting("l2advertisements"), ownAnnouncement, { signal });
  const chosenAt = metadata?.managedFields?.find(({ manager }) => manager === fieldManager)?.time ?? "";
  // Both are in UTC, to the second.
  const failed = items.find(({ lastTimestamp = "" }) => lastTimestamp >= chosenAt)?.involvedObject;
  return failed === undefined
    ? undefined
    : `the node of the Service ${failed.namespace}/${failed.name} has no interface ${interfaces.join(" or ")}. Correct load-balancer.l2-interfaces.`;
}

import { isDeepStrictEqual } from "node:util";
import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import { nodeReadiness } from "../../../core/kube/node-readiness.ts";
import { endpointSlices, nodes, type Service, services } from "../../../core/kube/resources.ts";
import type { Watch } from "../../../core/operations/on-objects.ts";
import { featureLabel } from "../common/compare-object.ts";
import { type Feature, watch } from "../common/feature.ts";
import { type Lister, listAll } from "../common/list-all.ts";
import { type Note, notesAbout } from "../common/notes.ts";
import { type Patch, patchObjects } from "../common/patch-objects.ts";
import { type AddressSource, readAddressSource } from "./address-source.ts";
import { lastWarning } from "./pending-reason.ts";
import {
  type Assignment,
  addressesOf,
  hasNodeAddresses,
  planAddresses,
  serviceLabel,
  servingNodes,
} from "./plan-addresses.ts";
import { loadBalancers } from "./ports.ts";

interface AddressFacts {
  readonly source: AddressSource;
  /** The Services of type LoadBalancer. */
  readonly balanced: readonly Service[];
  readonly assignments: readonly Assignment[];
}

/**
 * Gives Services of type LoadBalancer the nodes' own addresses, and notes each one without an address. It has no Pods:
 * kube-proxy catches the packets for the addresses in a Service's status. It is never disabled, because it also takes the
 * addresses back.
 */
export const serviceAddresses: Feature<AddressFacts> = {
  name: "service-addresses",
  version: "built-in",
  enabled: () => true,
  read: readAddressFacts,
  watches: (facts) => [serviceWatch, ...(facts.assignments.length === 0 ? [] : placementWatches(facts.balanced))],
  objects: () => [],
  adjust: (facts, kube, signal) => patchObjects(statusPatches(facts), kube, signal),
  observe: async (facts, kube, signal) => ({
    working: true,
    message: "enabled",
    notes: await pendingNotes(facts, kube, signal),
  }),
};

async function readAddressFacts(
  config: ResolvedClusterConfig,
  kube: Lister,
  signal: AbortSignal,
): Promise<AddressFacts> {
  const balanced = await listAll(services, kube, signal, loadBalancers);
  const source = balanced.length === 0 ? "none" : await readAddressSource(config, kube, signal);
  if (source !== "nodes") return { source, balanced, assignments: [] };
  const local = localSlices(balanced);
  const machines = await listAll(nodes, kube, signal);
  const slices = local === undefined ? [] : await listAll(endpointSlices, kube, signal, local);
  return { source, balanced, assignments: planAddresses({ config, services: balanced, machines, slices }) };
}

function localSlices(balanced: readonly Service[]): { readonly labelSelector: string } | undefined {
  const local = balanced.filter(({ spec }) => spec?.externalTrafficPolicy === "Local");
  const names = [...new Set(local.map(({ metadata }) => metadata?.name))].sort();
  return names.length === 0 ? undefined : { labelSelector: `${serviceLabel} in (${names.join()})` };
}

const serviceWatch = watch({ resource: services, ...loadBalancers, relevant: ({ spec, status }) => [spec, status] });

function placementWatches(balanced: readonly Service[]): readonly Watch[] {
  const local = localSlices(balanced);
  return [
    watch({
      resource: nodes,
      relevant: (node) => [
        node.metadata?.labels,
        node.metadata?.annotations,
        node.status?.addresses,
        nodeReadiness("", node).ok,
      ],
    }),
    ...(local === undefined ? [] : [watch({ resource: endpointSlices, ...local, relevant: servingNodes })]),
  ];
}

function statusPatches({ balanced, assignments }: AddressFacts): readonly Patch[] {
  return balanced.flatMap((service) => {
    const assigned = assignments.find((each) => each.service === service);
    const addresses = assigned?.addresses ?? [];
    const isOurs = assigned !== undefined || hasNodeAddresses(service);
    if (!isOurs || isDeepStrictEqual(addresses, addressesOf(service))) return [];
    const ingress = addresses.length === 0 ? null : addresses.map((ip) => ({ ip, ipMode: "VIP" }));
    return [{ resource: services, object: service, change: { status: { loadBalancer: { ingress } } } }];
  });
}

const note = notesAbout("v1", "Service");

/** A load balancer may need this long for a new Service. */
const patienceMs = 20_000;

const waitingFor: Readonly<Record<AddressSource, string>> = {
  nodes: "no node has checked its ports yet.",
  metallb: "MetalLB has given it none.",
  cloud: "the cloud's controller has given it none.",
  none: "the cluster has no load balancer. Run 'k8s set load-balancer.node-addresses=true' to use the nodes' addresses.",
};

async function pendingNotes(
  { source, balanced, assignments }: AddressFacts,
  kube: Lister,
  signal: AbortSignal,
): Promise<readonly Note[]> {
  const notes: Note[] = [];
  for (const service of balanced) {
    const { addresses = addressesOf(service), refusal } = assignments.find((each) => each.service === service) ?? {};
    const { creationTimestamp = "", labels } = service.metadata ?? {};
    // Without a load balancer, the status of the ingress names its node ports.
    if (addresses.length > 0 || (source === "none" && labels?.[featureLabel] !== undefined)) continue;
    if (refusal !== undefined) {
      notes.push(note(service, refusal.reason, `has no address: ${refusal.message}`));
    } else if (Date.now() - Date.parse(creationTimestamp) > patienceMs) {
      const other = service.spec?.loadBalancerClass;
      const usual =
        other === undefined ? waitingFor[source] : `the load balancer of the class ${other} has given it none.`;
      notes.push(note(service, "NoAddress", `has no address: ${(await lastWarning(service, kube, signal)) ?? usual}`));
    }
  }
  return notes;
}

import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { services } from "../../../core/kube/resources.ts";
import type { Watch } from "../../../core/operations/on-objects.ts";
import { watch } from "../common/feature.ts";
import { listAll } from "../common/list-all.ts";
import { readAddressSource } from "../service-addresses/address-source.ts";
import { lastWarning } from "../service-addresses/pending-reason.ts";
import { addressesOf } from "../service-addresses/plan-addresses.ts";
import { trafficService } from "./names.ts";

const { namespace, name } = trafficService;
const fieldSelector = `metadata.namespace=${namespace},metadata.name=${name}`;

export const addressWatch: Watch = watch({ resource: services, fieldSelector, relevant: addressesOf });

export interface Reach {
  readonly addresses: readonly string[];
  /** Completes "enabled at". Undefined while MetalLB or the nodes owe the address. */
  readonly place?: string;
  readonly problem: string;
}

const shownAddresses = 3;

/** Finds out where clients reach Traefik. */
export async function readReach(
  config: ResolvedClusterConfig,
  kube: Pick<KubeClient, "list">,
  signal: AbortSignal,
): Promise<Reach> {
  const [service] = await listAll(services, kube, signal, { fieldSelector });
  const addresses = service === undefined ? [] : addressesOf(service);
  const problem = `the Service ${namespace}/${name} has no address`;
  if (service === undefined) return { addresses, problem };
  if (addresses.length > 0) {
    const more = addresses.length > shownAddresses ? ` and ${addresses.length - shownAddresses} more` : "";
    return { addresses, problem, place: addresses.slice(0, shownAddresses).join(", ") + more };
  }
  if (["none", "cloud"].includes(await readAddressSource(config, kube, signal))) {
    const [http, https] = (service.spec?.ports ?? []).map(({ nodePort }) => nodePort);
    return { addresses, problem, place: `the node ports ${http} and ${https}` };
  }
  const warning = await lastWarning(service, kube, signal);
  return { addresses, problem: warning === undefined ? problem : `${problem}: ${warning}` };
}

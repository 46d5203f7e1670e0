import { events, type Service } from "../../../core/kube/resources.ts";
import { type Lister, listAll } from "../common/list-all.ts";

/** What a load balancer has last said about a Service without an address. */
export async function lastWarning(service: Service, kube: Lister, signal: AbortSignal): Promise<string | undefined> {
  const { namespace = "", uid } = service.metadata ?? {};
  const fieldSelector = `involvedObject.uid=${uid},type=Warning`;
  const warnings = (await listAll(events, kube, signal, { namespace, fieldSelector }))
    .filter(({ source }) => source?.component !== "k8sd")
    .toSorted((a, b) => (a.lastTimestamp ?? "").localeCompare(b.lastTimestamp ?? ""));
  const message = warnings.at(-1)?.message;
  if (!message?.includes("sharing")) return message;
  return `${message}. Services share an address when all have the same annotation metallb.io/allow-shared-ip and the traffic policy Cluster; for the ingress, set ingress.external-traffic-policy`;
}

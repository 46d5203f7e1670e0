import { matchesLabels } from "../../../core/kube/label-selector.ts";
import type { NetworkPolicy } from "../../../core/kube/resources.ts";
import type { FeatureFacts } from "../common/feature.ts";
import { type Note, notesAbout } from "../common/notes.ts";
import { podLabels } from "./objects.ts";

const note = notesAbout("networking.k8s.io/v1", "NetworkPolicy");

/** Finds policies that allow DNS by the label that CoreDNS does not have. */
export function policyNotes(config: FeatureFacts["config"], policies: readonly NetworkPolicy[]): readonly Note[] {
  const isKubeDns = config.dns["kube-dns-label"];
  const own = podLabels(config);
  const other = podLabels({ ...config, dns: { ...config.dns, "kube-dns-label": !isKubeDns } });
  const message = `allows traffic to k8s-app=${other["k8s-app"]}, but CoreDNS has the label k8s-app=${own["k8s-app"]}. Change the policy, or run 'k8s set dns.kube-dns-label=${!isKubeDns}'.`;
  return policies.flatMap((policy) => {
    const peers = (policy.spec?.egress ?? []).flatMap(({ to = [] }) => to);
    const selects = (labels: typeof own): boolean =>
      peers.some(({ podSelector }) => podSelector !== undefined && matchesLabels(podSelector, labels));
    return selects(other) && !selects(own) ? [note(policy, "DnsNotSelected", message)] : [];
  });
}

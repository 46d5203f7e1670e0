import { AppError } from "@k8sd/lib/app-error.ts";
import { excerpt } from "@k8sd/lib/excerpt.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import type { Host } from "../../../core/host/host.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { nodes } from "../../../core/kube/resources.ts";
import { isBehindNat, relaysOf } from "../../../core/ledger/behind-nat.ts";
import { podCidrsOf, runsPods } from "../../../core/ledger/member-facts.ts";
import type { Claim, MemberRecord } from "../../../core/ledger/records.ts";
import { votesAnnotation } from "../../network/routing/tunnel-votes.ts";
import { encryptionAnnotation, encryptionPossible, findWireguardObstacle } from "../../network/routing/wireguard.ts";

export interface NatCheckDeps {
  readonly host: Pick<Host, "run" | "paths">;
  /** Undefined in a cluster without Kubernetes. */
  readonly kube: () => Promise<KubeClient> | undefined;
}

const kubernetesMs = 10_000;

/** Rejects a join that would leave a worker behind NAT without a connection to some node. */
export async function refuseNat(
  claim: Claim,
  { config, members }: { readonly config: ClusterConfig; readonly members: readonly MemberRecord[] },
  deps: NatCheckDeps,
  signal: AbortSignal,
): Promise<void> {
  const refusal = (reason: string, remedy: string) =>
    new AppError("conflict", `cannot join as ${claim.name}: ${reason}`, { remedy });
  const others = members.filter((member) => member.id !== claim.nodeId && runsPods(member));
  if (claim.behindNat === undefined) {
    const behind = others.find((member) => isBehindNat({ ...member, podCidrs: podCidrsOf(config, member) }));
    if (behind === undefined || claim.versions.nat !== undefined) return;
    const reason = `its k8sd cannot reach ${behind.name}, which is behind NAT`;
    throw refusal(reason, "Install the cluster's version of k8sd on this node.");
  }
  const kube = await deps.kube();
  if (kube === undefined || config.network.enabled === false) {
    const reason = "a worker behind NAT needs k8sd's own Pod network";
    throw refusal(reason, "Connect the nodes with a VPN, and join without --behind-nat.");
  }
  const lacksWireguard = (where: string, obstacle: string) =>
    refusal(
      `a worker behind NAT needs WireGuard on ${where}, but ${obstacle}`,
      "Install what is missing on all control planes, and try again after half a minute.",
    );
  const obstacle = await findWireguardObstacle(deps.host, signal);
  if (obstacle !== undefined) throw lacksWireguard("the control plane", obstacle);
  const { items } = await kube.list(nodes, { signal: withDeadline(signal, kubernetesMs) });
  const annotationsOf = (name: string) => items.find(({ metadata }) => metadata?.name === name)?.metadata?.annotations;
  for (const { name } of relaysOf(members)) {
    const told = annotationsOf(name)?.[encryptionAnnotation];
    if (told && told !== encryptionPossible) throw lacksWireguard(name, excerpt(told));
  }
  // The ledger has a worker's versions only from its join. Nodes that know relays also vote on tunnels.
  const earlier = others.filter(
    ({ name, versions }) => versions.nat === undefined && annotationsOf(name)?.[votesAnnotation] === undefined,
  );
  if (earlier.length === 0) return;
  const reason = `the k8sd of ${earlier.map(({ name }) => name).join(", ")} cannot reach a worker behind NAT`;
  throw refusal(reason, "Upgrade these nodes first.");
}

import { AppError } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { annotation, annotationFlag } from "../../../core/config/annotations.ts";
import { isEncrypted } from "../../../core/config/encryption.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { nodes } from "../../../core/kube/resources.ts";
import type { Ledger } from "../../../core/ledger/ledger.ts";
import type { Claim } from "../../../core/ledger/records.ts";
import { versionProblem } from "./version-rule.ts";

export interface VersionCheckDeps {
  readonly ledger: Pick<Ledger, "members">;
  /** Undefined in a cluster without Kubernetes. */
  readonly kube: () => Promise<KubeClient> | undefined;
}

/** An unavailable API server must not prevent joins. */
const kubernetesMs = 3_000;

/** Rejects a node with incompatible versions before anything is recorded. */
export async function refuseVersions(
  claim: Pick<Claim, "nodeId" | "name" | "role" | "versions">,
  config: ClusterConfig,
  deps: VersionCheckDeps,
  signal: AbortSignal,
): Promise<void> {
  if (isEncrypted(config) && claim.versions.encryption === undefined) {
    // Earlier versions of k8sd would join with Pods that no other node reaches.
    throw new AppError("conflict", `cannot join as ${claim.name}: its k8sd cannot encrypt the packets of Pods`, {
      remedy: "Install the cluster's version of k8sd on this node.",
    });
  }
  if (config.apiserver["encrypt-secrets"] && claim.role === "control-plane" && claim.versions.secrets === undefined) {
    throw new AppError(
      "conflict",
      `cannot join as ${claim.name}: its k8sd cannot read the cluster's encrypted Secrets`,
      {
        remedy: "Install the cluster's version of k8sd on this node.",
      },
    );
  }
  if (annotationFlag(config, annotation.disableSeparateFeatureUpgrades)) return;
  const [members, kubelets] = await Promise.all([deps.ledger.members(signal), kubeletVersions(deps, signal)]);
  const running = members.map((member) => {
    const kubernetes = member.role === "worker" ? kubelets.get(member.name) : undefined;
    return kubernetes === undefined ? member : { ...member, versions: { ...member.versions, kubernetes } };
  });
  const problem = versionProblem({ ...claim, id: claim.nodeId }, running);
  if (problem === undefined) return;
  throw new AppError("conflict", `cannot join as ${claim.name}: ${problem.reason}`, { remedy: problem.remedy });
}

/** Reads the kubelets' versions, because the ledger has only a worker's version at its join. */
async function kubeletVersions(
  { kube }: Pick<VersionCheckDeps, "kube">,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const listed = async () => (await (await kube())?.list(nodes, { signal: withDeadline(signal, kubernetesMs) }))?.items;
  const items = await listed().catch(() => {
    signal.throwIfAborted();
    return undefined;
  });
  return new Map(
    (items ?? []).flatMap(({ metadata, status }) => {
      const version = status?.nodeInfo?.kubeletVersion;
      return metadata?.name === undefined || version === undefined ? [] : [[metadata.name, version.replace(/^v/, "")]];
    }),
  );
}

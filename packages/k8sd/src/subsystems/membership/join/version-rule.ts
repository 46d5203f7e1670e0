import { maxKubeletLag, parseVersion, type Version } from "@k8sd/lib/version.ts";
import type { Role } from "../../../core/components/component.ts";
import type { MemberRecord } from "../../../core/ledger/records.ts";

export interface VersionProblem {
  /** Completes "cannot join: …". */
  readonly reason: string;
  readonly remedy: string;
}

interface Joiner {
  readonly id: string;
  readonly role: Role;
  readonly versions: Readonly<Record<string, string>>;
}

type Known = Pick<MemberRecord, "id" | "name" | "role" | "state" | "versions">;

/** During an upgrade, control planes differ by at most one minor version. */
const maxControlPlaneSkew = 1;

/**
 * Returns the reason to reject a node with these versions, if any. Patch versions may differ. Missing versions, for
 * example of a node without Kubernetes, are not compared.
 */
export function versionProblem(joiner: Joiner, members: readonly Known[]): VersionProblem | undefined {
  const others = members.filter(({ id, state }) => id !== joiner.id && state !== "removed" && state !== "leaving");
  return agentProblem(joiner, others) ?? kubernetesProblem(joiner, others);
}

function agentProblem(joiner: Joiner, others: readonly Known[]): VersionProblem | undefined {
  const own = parseVersion(joiner.versions.k8sd);
  if (own === undefined) return undefined;
  for (const { name, versions } of others) {
    const other = parseVersion(versions.k8sd);
    if (other === undefined || (own.major === other.major && Math.abs(own.minor - other.minor) <= 1)) continue;
    return {
      reason: `its k8sd is ${joiner.versions.k8sd}, that of ${name} is ${versions.k8sd}, and they may be one minor version apart`,
      remedy: `Install k8sd ${other.major}.${other.minor} on this node.`,
    };
  }
  return undefined;
}

function kubernetesProblem(joiner: Joiner, others: readonly Known[]): VersionProblem | undefined {
  const own = parseVersion(joiner.versions.kubernetes);
  if (own === undefined) return undefined;
  for (const { name, role, versions } of others) {
    const other = parseVersion(versions.kubernetes);
    if (other === undefined) continue;
    const problem = pairProblem({ ...own, role: joiner.role }, { ...other, role, name });
    if (problem === undefined) continue;
    return {
      reason: `its Kubernetes is ${joiner.versions.kubernetes}, that of ${name} is ${versions.kubernetes}: ${problem}`,
      remedy:
        role === "control-plane"
          ? `Install Kubernetes ${other.major}.${other.minor} on this node.`
          : `Upgrade ${name}, or install another version on this node.`,
    };
  }
  return undefined;
}

type Side = Version & { readonly role: Role };

function pairProblem(own: Side, other: Side & { readonly name: string }): string | undefined {
  if (own.major !== other.major) return "the major versions differ";
  if (own.role === "control-plane" && other.role === "control-plane") {
    return Math.abs(own.minor - other.minor) <= maxControlPlaneSkew
      ? undefined
      : "control planes may be one minor version apart";
  }
  if (own.role === other.role) return undefined;
  const [kubelet, apiServer] = own.role === "worker" ? [own, other] : [other, own];
  if (kubelet.minor > apiServer.minor) return "a worker may not be newer than a control plane";
  if (apiServer.minor - kubelet.minor > maxKubeletLag) {
    return `a worker may be at most ${maxKubeletLag} minor versions older than a control plane`;
  }
  return undefined;
}

import { compareVersions, maxKubeletLag, parseVersion } from "@k8sd/lib/version.ts";
import type { Role } from "../../../core/components/component.ts";
import type { Release } from "../../../core/ledger/upgrade-records.ts";

export interface Obstacle {
  readonly reason: string;
  readonly remedy: string;
}

type Versions = Pick<Release, "k8sd" | "kubernetes">;

/** Negative when `a` is the older release. */
export function compareReleases(a: Versions, b: Versions): number {
  return (
    compareVersions(parseVersion(a.kubernetes), parseVersion(b.kubernetes)) ||
    compareVersions(parseVersion(a.k8sd), parseVersion(b.k8sd))
  );
}

export const isSameRelease = (a: Versions | undefined, b: Versions): boolean =>
  a !== undefined && a.k8sd === b.k8sd && a.kubernetes === b.kubernetes;

export const isOtherMinor = (a: string | undefined, b: string | undefined): boolean => {
  const [from, to] = [parseVersion(a), parseVersion(b)];
  return from !== undefined && to !== undefined && (from.major !== to.major || from.minor !== to.minor);
};

export function releaseText({ k8sd, kubernetes }: Versions): string {
  return kubernetes === undefined ? `k8sd ${k8sd}` : `k8sd ${k8sd} with Kubernetes ${kubernetes}`;
}

/** Returns why a node cannot go from one release directly to another, if so. */
export function findVersionObstacle(name: string, role: Role, from: Versions, to: Versions): Obstacle | undefined {
  const lag = role === "worker" ? maxKubeletLag : 1;
  return (
    findStepObstacle({ owner: name, program: "Kubernetes" }, [from.kubernetes, to.kubernetes], lag) ??
    findStepObstacle({ owner: name, program: "k8sd" }, [from.k8sd, to.k8sd])
  );
}

/**
 * Returns why a program cannot go from one version directly to another, if so. A later patch and the next minor version are possible.
 * @param maxStep how many minor versions later the new one may be
 */
export function findStepObstacle(
  { owner, program }: { readonly owner: string; readonly program: string },
  [before, after]: readonly [string | undefined, string | undefined],
  maxStep = 1,
): Obstacle | undefined {
  const [from, to] = [parseVersion(before), parseVersion(after)];
  if (from === undefined || to === undefined) return undefined;
  if (compareVersions(from, to) > 0) {
    return {
      reason: `${owner} has ${program} ${before}, and an older version may not read its data`,
      remedy: "Use a newer release. To return to an older state, restore a snapshot.",
    };
  }
  if (from.major !== to.major) {
    return {
      reason: `${owner} has ${program} ${before}, and an upgrade to another major version is not possible`,
      remedy: `Use a release with ${program} ${from.major}.`,
    };
  }
  if (to.minor - from.minor <= maxStep) return undefined;
  const between = maxStep === 1 ? from.minor + 1 : to.minor - maxStep;
  return {
    reason: `${owner} has ${program} ${before}, and an upgrade to ${after} would skip a minor version`,
    remedy: `Upgrade to a release with ${program} ${from.major}.${between} first.`,
  };
}

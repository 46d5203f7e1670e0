import { parseVersion } from "@k8sd/lib/version.ts";
import { findStepObstacle, type Obstacle } from "../upgrade/checks/compare-versions.ts";

/** `v1.26.5`, as Kubernetes writes it. */
export function versionText(text: string): string {
  const version = parseVersion(text);
  if (version === undefined) return text;
  const { major, minor, patch, pre } = version;
  return `v${major}.${minor}.${patch}${pre && `-${pre}`}`;
}

/** Says why the cluster cannot go from one version of Kubernetes to another, if so. */
export function refuseUpgrade(current: string, target: string): Obstacle | undefined {
  if (parseVersion(target) === undefined) {
    return { reason: `${JSON.stringify(target)} is no version`, remedy: "Write it as in v1.37.3." };
  }
  if (versionText(current) === versionText(target)) {
    return { reason: "the cluster has this version already", remedy: "Write the version to upgrade to." };
  }
  return findStepObstacle({ owner: "the cluster", program: "Kubernetes" }, [current, target]);
}

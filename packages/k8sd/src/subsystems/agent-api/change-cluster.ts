import { type Problem, problem, throwProblems } from "../../core/config/problems.ts";
import { type ClusterWish, isEmpty, type ReadCluster, type WishKey } from "./cluster-object.ts";
import { ownStorage } from "./create-cluster.ts";
import { refuseUpgrade, versionText } from "./upgrade-rule.ts";

const decided = "It is decided when the cluster is created.";
const ofPackage = "It changes with the package of k8sd.";

/** Why a value stays as it is. The others can change. */
const fixed: { readonly [K in WishKey]?: string } = {
  clusterType: decided,
  clusterName: decided,
  podSubnet: decided,
  svcSubnet: decided,
  cniName: decided,
  cniVersion: ofPackage,
  cniManifestURL: decided,
  cilium: decided,
  csiVersion: ofPackage,
  extraArgs: decided,
  clusterRuntime: decided,
};

const keysOf = (wish: ClusterWish) => Object.keys(wish) as readonly WishKey[];

function isSame(key: WishKey, a: ClusterWish, b: ClusterWish): boolean {
  const [left, right] = [a, b].map(({ [key]: value }) => (key.endsWith("ersion") ? versionText(String(value)) : value));
  return JSON.stringify(comparable(left)) === JSON.stringify(comparable(right));
}

/** Without what answers leave out: passwords, and values that protobuf takes for absent. */
function comparable(value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  const entries = Object.entries(value).map(([key, item]) => [key, comparable(item)] as const);
  const kept = entries.filter(([key, item]) => key !== "password" && item !== false && !isEmpty(item));
  return Object.fromEntries(kept.sort(([one], [other]) => (one < other ? -1 : 1)));
}

/** The part of a patch that changes the cluster. @throws AppError that names all values that cannot change */
export function changesOf({ wish, fieldOf }: ReadCluster, current: ClusterWish): ClusterWish {
  const changed = keysOf(wish).filter((key) => !isSame(key, wish, current));
  const problems = changed.flatMap((key): readonly Problem[] => {
    const field = fieldOf(key);
    if (key === "csiName" && wish.csiName !== ownStorage) {
      return [problem(field, `${field}: ${JSON.stringify(wish.csiName)} cannot be installed`, `Write ${ownStorage}.`)];
    }
    const remedy = key === "version" ? "PUT the object to upgrade the cluster." : fixed[key];
    return remedy === undefined ? [] : [problem(field, `${field}: it cannot change`, remedy)];
  });
  throwProblems(problems);
  return Object.fromEntries(changed.map((key) => [key, wish[key]]));
}

/** Returns the version to upgrade to. @throws AppError when the way to it is not allowed, or more than it changes */
export function upgradeTarget({ wish, fieldOf }: ReadCluster, current: ClusterWish): string {
  const field = fieldOf("version");
  if (wish.version === undefined) {
    throwProblems([problem(field, `${field}: the version is missing`, "Write the version to upgrade to.")]);
  }
  const target = wish.version ?? "";
  const refusal = refuseUpgrade(current.version ?? "", target);
  const problems = refusal === undefined ? [] : [problem(field, `${field}: ${refusal.reason}`, refusal.remedy)];
  const others = keysOf(wish)
    .filter((key) => key !== "version" && !isSame(key, wish, current))
    .map((key) => {
      const remedy = fixed[key] ?? "Use PATCH for it.";
      return problem(fieldOf(key), `${fieldOf(key)}: an upgrade changes only the version`, remedy);
    });
  throwProblems([...problems, ...others]);
  return versionText(target);
}

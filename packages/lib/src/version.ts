export interface Version {
  readonly major: number;
  readonly minor: number;
  readonly patch: number;
  /** `rc.1` of 1.37.0-rc.1; "" for a final version. */
  readonly pre: string;
}

/** Kubernetes supports kubelets that are up to this many minor versions older than the API server. */
export const maxKubeletLag = 3;

const pattern = /^v?(\d{1,6})\.(\d{1,6})\.(\d{1,6})(?:-([\w.-]+))?(?:\+.*)?$/;

/** Reads `v1.26.5`, `1.27.0-rc.1` and `1.26.5+build`, the forms in which programs print their versions. */
export function parseVersion(text: string | undefined): Version | undefined {
  const [, major, minor, patch, pre = ""] = pattern.exec(text?.trim() ?? "") ?? [];
  if (major === undefined || minor === undefined || patch === undefined) return undefined;
  return { major: Number(major), minor: Number(minor), patch: Number(patch), pre };
}

/** Negative when `a` is the older version. An unknown version is equal to all others. */
export function compareVersions(a: Version | undefined, b: Version | undefined): number {
  if (a === undefined || b === undefined) return 0;
  const numbers = a.major - b.major || a.minor - b.minor || a.patch - b.patch;
  if (numbers !== 0 || a.pre === b.pre) return numbers;
  if (a.pre === "" || b.pre === "") return a.pre === "" ? 1 : -1;
  return a.pre.localeCompare(b.pre, "en", { numeric: true });
}

import { AppError } from "@k8sd/lib/app-error.ts";
import type { KubeObject, ObjectMeta } from "../../core/kube/resources.ts";

/** An object of any kind, as users write it. */
export interface UserObject extends KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta & { readonly name: string };
  readonly [field: string]: unknown;
}

export interface Placed {
  /** `FILE:LINE` */
  readonly place: string;
  readonly object: UserObject;
}

export interface Chart {
  /** `FILE:LINE` of its HelmChart, or where the chart came from. */
  readonly place: string;
  /** Name of the release. */
  readonly name: string;
  readonly namespace: string;
  readonly createsNamespace: boolean;
  /** The packaged chart in base64. */
  readonly archive: string;
  /** YAML documents; later ones win. */
  readonly values: readonly string[];
  /** Helm's `--set` and `--set-string` with their values. */
  readonly setFlags: readonly string[];
  readonly timeoutMs: number;
  readonly takesOwnership: boolean;
}

/** Everything that a control plane needs to deploy an add-on, without files or downloads. */
export interface Content {
  /** For objects that name none. */
  readonly namespace: string;
  readonly objects: readonly Placed[];
  readonly charts: readonly Chart[];
  readonly dependsOn: readonly string[];
  readonly takesOwnership: boolean;
}

const mebibyte = 1024 * 1024;
export const limits = {
  fileBytes: 16 * mebibyte,
  compressedBytes: 4 * mebibyte,
  files: 2_000,
  objects: 2_000,
} as const;

/** An error in what the user wrote. */
export function invalidAt(place: string, why: string, remedy: string): AppError {
  return new AppError("invalid", `${place}: ${why}`, { remedy });
}

export const splitRemedy = "Split the add-on into several.";

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

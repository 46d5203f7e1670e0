import type { JsonObject } from "@bufbuild/protobuf";
import { bounds } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { z } from "zod";
import { type Problem, problem, throwProblems } from "../../core/config/problems.ts";
import { parseText } from "../../core/config/read-document.ts";

const text = z.string().max(bounds.text).optional();
const list = z.array(z.string().max(bounds.text)).max(bounds.list).optional();
const flag = z.boolean().optional();
const product = z.strictObject({ name: text, version: text }).optional();
const apiServer = z.strictObject({ certSANs: list }).optional();
const subnets = { podSubnet: text, svcSubnet: text };

const clusterRuntime = z.strictObject({
  customiseClusterRuntime: flag,
  clusterCri: z
    .strictObject({
      privateRegistryEndpoints: list,
      privateRegistryFQDN: text,
      skipTls: flag,
      registryAuth: z.strictObject({ isAuthRequired: flag, username: text, password: text }).optional(),
      certFiles: list,
    })
    .optional(),
});

/** The fields of all three dialects. */
const clusterObject = z.strictObject({
  apiVersion: text,
  kind: text,
  metadata: z.json().optional(),
  spec: z
    .strictObject({
      clusterType: text,
      clusterName: text,
      version: text,
      disableWorkloads: flag,
      networking: z
        .strictObject({
          ...subnets,
          cniManifestURL: text,
          cniName: text,
          cniVersion: text,
          cilium: z.strictObject({ cliVersion: text, installKubeProxy: flag }).optional(),
          clusterCni: product,
        })
        .optional(),
      storage: z.strictObject({ clusterCsi: product }).optional(),
      apiServer,
      extraArgs: z.record(z.string(), z.string()).optional(),
      clusterRuntime: clusterRuntime.optional(),
      clusterParameters: z
        .strictObject({
          apiServer,
          networking: z.strictObject(subnets).optional(),
          cni: z.strictObject({ type: text, version: text }).optional(),
        })
        .optional(),
    })
    .optional(),
  /** Clients send back what they have read. */
  status: z.json().optional(),
});

/** What a client wants, whatever the dialect. Absent values are left to the node, or stay as they are. */
const wish = z.object({
  clusterType: text,
  clusterName: text,
  version: text,
  podSubnet: text,
  svcSubnet: text,
  cniName: text,
  cniVersion: text,
  cniManifestURL: text,
  cilium: z.json().optional(),
  certSANs: list,
  csiName: text,
  csiVersion: text,
  disableWorkloads: flag,
  extraArgs: z.json().optional(),
  clusterRuntime: clusterRuntime.optional(),
});
export type ClusterWish = z.infer<typeof wish>;
export type WishKey = keyof ClusterWish;

/** Reads wishes that were stored. */
export const parseWish = (stored: object): ClusterWish => wish.parse(stored);

/** Where the dialects have each value. Answers have it at the first place. */
const places: Readonly<Record<WishKey, readonly string[]>> = {
  clusterType: ["clusterType"],
  clusterName: ["clusterName"],
  version: ["version"],
  podSubnet: ["networking.podSubnet", "clusterParameters.networking.podSubnet"],
  svcSubnet: ["networking.svcSubnet", "clusterParameters.networking.svcSubnet"],
  cniName: ["networking.cniName", "networking.clusterCni.name", "clusterParameters.cni.type"],
  cniVersion: ["networking.cniVersion", "networking.clusterCni.version", "clusterParameters.cni.version"],
  cniManifestURL: ["networking.cniManifestURL"],
  cilium: ["networking.cilium"],
  certSANs: ["apiServer.certSANs", "clusterParameters.apiServer.certSANs"],
  csiName: ["storage.clusterCsi.name"],
  csiVersion: ["storage.clusterCsi.version"],
  disableWorkloads: ["disableWorkloads"],
  extraArgs: ["extraArgs"],
  clusterRuntime: ["clusterRuntime"],
};
const wishKeys = Object.keys(places) as readonly WishKey[];

export interface ReadCluster {
  readonly wish: ClusterWish;
  /** The path of a value as the client wrote it: `spec.clusterParameters.cni.type`. */
  fieldOf(key: WishKey): string;
}

export const apiVersion = "v1alpha1";
export const kind = "Cluster";

/** Reads a Cluster object in any of its dialects, as JSON or YAML. @throws AppError that names the fields of all problems */
export function readCluster(body: string): ReadCluster {
  const object = parseText(clusterObject, body);
  const spec = object.spec;
  if (spec === undefined) {
    throw new AppError("invalid", "spec: it is missing", {
      field: "spec",
      remedy: "Send an object of the kind Cluster.",
    });
  }
  const problems: Problem[] = [];
  for (const [field, value, wanted] of [
    ["apiVersion", object.apiVersion, apiVersion],
    ["kind", object.kind, kind],
  ] as const) {
    if (value && value !== wanted) {
      problems.push(problem(field, `${field}: ${JSON.stringify(value)} is not known`, `Write ${wanted}.`));
    }
  }
  const found = new Map<WishKey, string>();
  const values = wishKeys.flatMap((key) => {
    const given = places[key].flatMap((path) => {
      const value = valueAt(spec, path);
      return isEmpty(value) ? [] : [{ path: `spec.${path}`, value }];
    });
    const [first, ...others] = given;
    if (first === undefined) return [];
    const other = others.find(({ value }) => JSON.stringify(value) !== JSON.stringify(first.value));
    if (other !== undefined) {
      problems.push(problem(other.path, `${other.path} differs from ${first.path}`, "Keep one of them."));
    }
    found.set(key, first.path);
    return [[key, first.value] as const];
  });
  throwProblems(problems);
  return {
    wish: wish.parse(Object.fromEntries(values)),
    fieldOf: (key) => found.get(key) ?? `spec.${places[key][0]}`,
  };
}

/** Writes a spec in the dialect of answers. */
export function specOf(values: ClusterWish): Record<string, unknown> {
  const spec: Record<string, unknown> = {};
  for (const key of wishKeys) {
    const value = values[key];
    if (value === undefined) continue;
    const path = (places[key][0] ?? key).split(".");
    const last = path.pop() ?? key;
    let parent = spec;
    for (const name of path) {
      const below = parent[name];
      const next = isRecord(below) ? below : {};
      parent[name] = next;
      parent = next;
    }
    parent[last] = value;
  }
  return spec;
}

function valueAt(object: unknown, path: string): unknown {
  return path.split(".").reduce((at: unknown, name) => (isRecord(at) ? at[name] : undefined), object);
}

/** protobuf does not distinguish these from absent values. */
export function isEmpty(value: unknown): boolean {
  return value === undefined || value === "" || (typeof value === "object" && Object.keys(value ?? {}).length === 0);
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** The form in which the desired state is stored. */
export function withoutPassword({ clusterRuntime, ...wish }: ClusterWish): ClusterWish {
  if (clusterRuntime === undefined) return wish;
  const { registryAuth, ...cri } = clusterRuntime.clusterCri ?? {};
  const { password: _secret, ...auth } = registryAuth ?? {};
  const clusterCri = registryAuth === undefined ? cri : { ...cri, registryAuth: auth };
  return { ...wish, clusterRuntime: { ...clusterRuntime, clusterCri } };
}

/** Removes undefined values, which JSON does not have. */
export function asJson(value: object): JsonObject {
  return JSON.parse(JSON.stringify(value)) as JsonObject;
}

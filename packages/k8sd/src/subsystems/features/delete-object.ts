import { isKind } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import { resourceOf } from "../../core/kube/kinds.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { type CustomResourceDefinition, type KubeObject, pods, type Resource } from "../../core/kube/resources.ts";
import { readObject } from "./common/compare-object.ts";
import { isOurs } from "./common/ownership.ts";
import type { ObjectId } from "./common/records.ts";

/** How long to wait for the end of an object before those that it may need are deleted too. */
const goneMs = 10_000;
const lookMs = 250;

/**
 * Deletes an object that k8sd has created and no other tool has taken over. A Namespace with Pods, volumes, Services or settings
 * of MetalLB stays, and so does a CRD with objects.
 * @returns false when it still exists
 */
export async function deleteObject(id: ObjectId, kube: KubeClient, signal: AbortSignal): Promise<boolean> {
  let labels: Readonly<Record<string, string>> = {};
  for (const begun = performance.now(); ; ) {
    const actual = await readObject(id, kube, signal);
    const isGone = actual === undefined || !isOurs(actual);
    const isLate = performance.now() - begun > goneMs;
    if (isGone && (isLate || !(await hasPods(id, labels, kube, signal)))) return true;
    if (isLate) return false;
    if (isGone) {
      await sleep(lookMs, signal);
      continue;
    }
    if (workloads.has(id.kind)) labels = selectorOf(actual);
    const { uid = "", deletionTimestamp } = actual.metadata ?? {};
    if (deletionTimestamp === undefined) {
      if (await isInUse(actual, id, kube, signal)) return false;
      await kube.delete(resourceOf(id), id, { signal, uid });
    }
    await sleep(lookMs, signal);
  }
}

/** MetalLB reads these only from its own Namespace, so users create theirs there. */
const metallbKinds = ["IPAddressPool", "L2Advertisement", "BGPAdvertisement", "BGPPeer", "BFDProfile", "Community"];

const workloads = new Set(["Deployment", "DaemonSet"]);

/** The labels of a workload's Pods. They still need the feature's other objects, so those are deleted after their end. */
function selectorOf({ spec }: KubeObject & { readonly spec?: unknown }): Readonly<Record<string, string>> {
  const { selector } = (spec ?? {}) as { selector?: { matchLabels?: Record<string, string> } };
  return selector?.matchLabels ?? {};
}

async function hasPods(
  { namespace = "" }: ObjectId,
  labels: Readonly<Record<string, string>>,
  kube: KubeClient,
  signal: AbortSignal,
): Promise<boolean> {
  const labelSelector = Object.entries(labels)
    .map((pair) => pair.join("="))
    .join(",");
  if (labelSelector === "") return false;
  return (await kube.list(pods, { namespace, labelSelector, signal })).items.length > 0;
}

const ofUsers = [
  { apiVersion: "v1", kind: "PersistentVolumeClaim" },
  { apiVersion: "v1", kind: "Service" },
  ...metallbKinds.map((kind) => ({ apiVersion: `metallb.io/${kind === "BGPPeer" ? "v1beta2" : "v1beta1"}`, kind })),
].map(resourceOf);

async function isInUse(actual: KubeObject, { kind, name }: ObjectId, kube: KubeClient, signal: AbortSignal) {
  if (kind === "Namespace") return hasAny([pods, ...ofUsers], kube, { namespace: name, signal });
  return kind === "CustomResourceDefinition" && hasAny(resourcesOf(actual), kube, { signal });
}

async function hasAny(
  resources: readonly Resource<KubeObject>[],
  kube: KubeClient,
  where: { readonly namespace?: string; readonly signal: AbortSignal },
): Promise<boolean> {
  for (const resource of resources) {
    const { items } = await kube.list(resource, where).catch((error: unknown) => {
      // A type that was never established has no objects.
      if (isKind(error, "not-found")) return { items: [] };
      throw error;
    });
    if (items.length > 0) return true;
  }
  return false;
}

/** The type that a definition defines, in the version that is stored. */
export function resourcesOf({ spec }: CustomResourceDefinition): readonly Resource<KubeObject>[] {
  const version = spec?.versions.find(({ storage }) => storage)?.name;
  if (spec === undefined || version === undefined) return [];
  return [
    { api: `/apis/${spec.group}/${version}`, plural: spec.names.plural, namespaced: spec.scope === "Namespaced" },
  ];
}

import { AppError, errorText, isKind } from "@k8sd/lib/app-error.ts";
import { excerpt } from "@k8sd/lib/excerpt.ts";
import { poll } from "@k8sd/lib/wait.ts";
import type { KubeObject, Manifest } from "../../../core/kube/resources.ts";
import type { Content, Placed, UserObject } from "../content.ts";
import { type Cluster, type Discovered, readLive } from "./cluster.ts";
import { crdKind, idOf, isCustom, kindOf, type ObjectId, titleOf } from "./object-id.ts";
import { byApplyOrder } from "./order.ts";
import { addonLabel, claimOf } from "./ownership.ts";

/** An object that the add-on may apply. */
export interface Target {
  readonly place: string;
  readonly id: ObjectId;
  /** Undefined while the API does not serve its kind. */
  readonly resource: Discovered | undefined;
  readonly manifest: UserObject;
  readonly live: UserObject | undefined;
}

/** Webhooks may take 30 s. */
const applyMs = 40_000;
const establishMs = 30_000;

/** Looks up objects in the order in which they are applied. @throws when one is somebody else's */
export async function findTargets(
  name: string,
  content: Content,
  objects: readonly Placed[],
  cluster: Cluster,
): Promise<readonly Target[]> {
  const targets: Target[] = [];
  for (const placed of objects.toSorted((a, b) => byApplyOrder(a.object, b.object))) {
    const { place, object } = placed;
    const resource = await cluster.discovery.ofVersion(object);
    const id = idOf(object, { resource, namespace: content.namespace });
    const live = resource && (await readLive(id, cluster));
    const isOwned = claimOf(placed, id, live, { name, takesOwnership: content.takesOwnership }) === "owned";
    const { labels, namespace: _namespace, ...metadata } = withoutServerFields(object).metadata;
    const own = { labels: { ...labels, ...(isOwned && { [addonLabel]: name }) } };
    const scope = id.namespace === undefined ? {} : { namespace: id.namespace };
    const manifest = { ...withoutServerFields(object), metadata: { ...metadata, ...own, ...scope } };
    targets.push({ place, id, resource, manifest, live });
  }
  return targets;
}

/** Lets users apply what `kubectl get -o yaml` printed. */
export function withoutServerFields({ status: _status, metadata, ...rest }: UserObject): UserObject {
  const { uid: _u, resourceVersion: _r, generation: _g, creationTimestamp: _c, managedFields: _m, ...own } = metadata;
  const { apiVersion, kind, ...fields } = rest;
  return { apiVersion, kind, metadata: own, ...fields };
}

export async function applyTarget(name: string, target: Target, cluster: Cluster, dryRun = false): Promise<UserObject> {
  const { place, id, resource, manifest } = target;
  if (resource === undefined) {
    throw new AppError("invalid", `${place}: the cluster has no kind ${id.kind} in ${id.apiVersion}`, {
      remedy: "Check apiVersion and kind. If another add-on brings its CRD, depend on that add-on.",
    });
  }
  const options = { resource, dryRun, fieldManager: `k8sd-addon-${name}`, deadlineMs: applyMs, signal: cluster.signal };
  try {
    return (await cluster.kube.apply(manifest as Manifest, options)) as UserObject;
  } catch (error) {
    cluster.signal.throwIfAborted();
    throw explain(target, error);
  }
}

/**
 * Lets the API server check an object without storing it.
 * @returns undefined when the result depends on what is not applied yet
 */
export async function tryTarget(name: string, content: Content, target: Target, cluster: Cluster) {
  const bringsCrds = content.charts.length > 0 || content.objects.some(({ object }) => kindOf(object) === crdKind);
  const mayChange = isCustom(target.id) && (bringsCrds || content.dependsOn.length > 0);
  return applyTarget(name, target, cluster, true).catch((error: unknown) => {
    cluster.signal.throwIfAborted();
    if (isKind(error, "invalid") && !mayChange) throw error;
    return undefined;
  });
}

export async function applyTargets(name: string, targets: readonly Target[], cluster: Cluster): Promise<void> {
  for (const target of targets) await applyTarget(name, target, cluster);
  for (const { id } of targets.filter((target) => kindOf(target.id) === crdKind)) await untilServed(id, cluster);
}

interface Crd extends KubeObject {
  readonly spec?: { group: string; names: { kind: string }; versions: readonly { name: string; served: boolean }[] };
}

async function untilServed(id: ObjectId, cluster: Cluster): Promise<void> {
  const { spec } = ((await readLive(id, cluster)) ?? {}) as Crd;
  for (const { name } of spec?.versions.filter(({ served }) => served) ?? []) {
    const type = { apiVersion: `${spec?.group}/${name}`, kind: spec?.names.kind ?? "" };
    const isServed = () => {
      cluster.discovery.forget();
      return cluster.discovery.ofVersion(type);
    };
    await poll(isServed, { what: `see ${titleOf(id)} served`, deadlineMs: establishMs, signal: cluster.signal });
  }
}

function explain({ place, id }: Target, error: unknown): AppError {
  const text = errorText(error).replace(/^cannot apply \S+: /, "");
  // The API server reports a field that its schema lacks as an internal error.
  const schema = /failed to create typed patch object \(.*?\): (.*)/s.exec(text)?.[1];
  const why = id.kind === "Secret" ? (schema ?? text).replaceAll(/, got .*/g, "") : (schema ?? text);
  const kind = schema !== undefined ? "invalid" : error instanceof AppError ? error.kind : "internal";
  const remedy = /immutable|updates to .* are forbidden/.test(why)
    ? "Delete the object, or give it another name."
    : kind === "not-found"
      ? "Add its Namespace to the add-on."
      : undefined;
  const message = `${place}: ${titleOf(id)}: ${excerpt(why.replaceAll(/\s+/g, " "))}`;
  return new AppError(kind, message, remedy === undefined ? {} : { remedy });
}

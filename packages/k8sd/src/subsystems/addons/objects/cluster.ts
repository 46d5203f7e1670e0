import { isKind } from "@k8sd/lib/app-error.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import type { KubeObject, Resource } from "../../../core/kube/resources.ts";
import type { UserObject } from "../content.ts";
import { groupOf, type ObjectId, type ObjectType } from "./object-id.ts";

export interface Discovered extends Resource<KubeObject> {
  readonly kind: string;
  readonly canList: boolean;
}

/** Finds the resources of kinds that k8sd does not know. It remembers the answers until `forget`. */
export interface Discovery {
  /** @returns undefined when the API does not serve the kind in this version */
  ofVersion(type: ObjectType): Promise<Discovered | undefined>;
  /** Tries the other versions of the group too. */
  ofKind(type: ObjectType): Promise<Discovered | undefined>;
  /** Each resource once. */
  all(): Promise<readonly Discovered[]>;
  forget(): void;
}

/** Access to objects of any kind, for one piece of work. */
export interface Cluster {
  readonly kube: KubeClient;
  readonly discovery: Discovery;
  readonly signal: AbortSignal;
}

interface ResourceList {
  readonly resources?: readonly { name: string; kind: string; namespaced: boolean; verbs?: readonly string[] }[];
}
interface GroupList {
  readonly groups?: readonly { name: string; versions: readonly { groupVersion: string }[] }[];
}

export function openCluster(kube: KubeClient, signal: AbortSignal): Cluster {
  const answers = new Map<string, unknown>();
  async function ask<T>(path: `/${string}`): Promise<T> {
    if (!answers.has(path)) answers.set(path, JSON.parse((await kube.raw(path, { signal }).catch(orAbsent)) ?? "{}"));
    return answers.get(path) as T;
  }
  async function resourcesOf(apiVersion: string): Promise<readonly Discovered[]> {
    const api = apiVersion.includes("/") ? (`/apis/${apiVersion}` as const) : (`/api/${apiVersion}` as const);
    const { resources = [] } = await ask<ResourceList>(api);
    return resources
      .filter(({ name }) => !name.includes("/"))
      .map(({ name, kind, namespaced, verbs = [] }) => ({
        api,
        plural: name,
        kind,
        namespaced,
        canList: verbs.includes("list") && verbs.includes("delete"),
      }));
  }
  const groups = async () => (await ask<GroupList>("/apis")).groups ?? [];
  const ofVersion: Discovery["ofVersion"] = async ({ apiVersion, kind }) =>
    (await resourcesOf(apiVersion)).find((resource) => resource.kind === kind);

  const discovery: Discovery = {
    ofVersion,
    async ofKind(type) {
      let found = await ofVersion(type);
      if (found !== undefined) return found;
      for (const { groupVersion } of (await groups()).find(({ name }) => name === groupOf(type))?.versions ?? []) {
        found ??= await ofVersion({ apiVersion: groupVersion, kind: type.kind });
      }
      return found;
    },
    async all() {
      const found = new Map<string, Discovered>();
      for (const { name, versions } of [{ name: "", versions: [{ groupVersion: "v1" }] }, ...(await groups())]) {
        // The preferred version comes first, and need not have all kinds.
        for (const { groupVersion } of versions.toReversed()) {
          for (const resource of await resourcesOf(groupVersion)) found.set(`${name}/${resource.plural}`, resource);
        }
      }
      return [...found.values()];
    },
    forget: () => answers.clear(),
  };
  return { kube, discovery, signal };
}

export function orAbsent(error: unknown): undefined {
  if (!isKind(error, "not-found")) throw error;
}

export async function readLive(id: ObjectId, { kube, discovery, signal }: Cluster): Promise<UserObject | undefined> {
  const resource = await discovery.ofKind(id);
  return resource && ((await kube.get(resource, id, { signal }).catch(orAbsent)) as UserObject | undefined);
}

import type { FeatureName } from "@k8sd/api-types";
import type { ClusterConfig, ResolvedClusterConfig } from "../../../core/config/types.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import type { KubeObject, Manifest } from "../../../core/kube/resources.ts";
import type { Watch } from "../../../core/operations/on-objects.ts";
import type { Note } from "./notes.ts";

/** What a feature's objects depend on. */
export interface FeatureFacts {
  readonly config: ResolvedClusterConfig;
  /** Nodes for Pods, including those that are cordoned or do not answer, so that replicas do not follow each restart. */
  readonly nodes: number;
  /** Those of them that are ready and not cordoned. */
  readonly readyNodes: number;
  /** A default StorageClass that k8sd did not create. */
  readonly otherDefaultClass?: string | undefined;
}

type Health =
  /** The message is the contract's text: "enabled at 10.152.183.10". */
  | { readonly working: true; readonly message: string }
  /** What is missing, and the remedy if there is one. */
  | { readonly working: false; readonly reason: string };

export type Observation = Health & { readonly notes?: readonly Note[] };

/** Ties `relevant` to the type of the resource. */
export const watch = <T extends KubeObject>(declared: Watch<T>): Watch => declared;

/** A part of the cluster that runs in Pods. The engine applies its objects; see `apply-feature.ts`. `Own` is what `read` adds to its facts. */
export interface Feature<Own extends object = object> {
  /** The status has a line for those with a FeatureName. Others are parts of these, and appear only in notes. */
  readonly name: FeatureName | "traefik" | "service-addresses" | "cert-manager";
  /** Shown by the API. */
  readonly version: string;
  readonly enabled: (config: ClusterConfig) => boolean;
  /** Reads the facts that only this feature needs. */
  read?(config: ResolvedClusterConfig, kube: KubeClient, signal: AbortSignal): Promise<Own>;
  /** A change of these objects is followed at once, and any other within 30 seconds. */
  watches?(facts: FeatureFacts & Own): readonly Watch[];
  /**
   * Files in `$SNAP/manifests` with the CustomResourceDefinitions that the feature needs, as lists in JSON. They stay when it is disabled while
   * objects of these types exist.
   */
  readonly typeDefinitions?: (config: ResolvedClusterConfig) => readonly string[];
  /** All objects that the cluster has while the feature is enabled, in the order in which they are created. Pure. */
  objects(facts: FeatureFacts & Own): readonly Manifest[];
  /** Throws when something of others would break beside the feature. Then nothing is applied, and the status says why. */
  readonly refuse?: (kube: KubeClient, signal: AbortSignal) => Promise<void>;
  /** The same for CRDs of other tools, which k8sd cannot update. Only called while there are any. */
  readonly refuseCrds?: (kube: KubeClient, signal: AbortSignal) => Promise<void>;
  /** Writes to objects that are not the feature's own, and to statuses. Called after its objects are applied. */
  adjust?(facts: FeatureFacts & Own, kube: KubeClient, signal: AbortSignal): Promise<void>;
  /** Checks whether the feature works. Only called while it is enabled and its objects are applied. */
  observe(facts: FeatureFacts & Own, kube: KubeClient, signal: AbortSignal): Promise<Observation>;
}

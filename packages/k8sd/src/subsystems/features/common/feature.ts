import type { FeatureName } from "@k8sd/api-types";
import type { ClusterConfig, ResolvedClusterConfig } from "../../../core/config/types.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import type { Manifest } from "../../../core/kube/resources.ts";

/** What a feature's objects depend on. */
export interface FeatureFacts {
  readonly config: ResolvedClusterConfig;
  /** Nodes for Pods, including those that are cordoned or do not answer, so that replicas do not follow each restart. */
  readonly nodes: number;
  /** Those of them that are ready and not cordoned. */
  readonly readyNodes: number;
  /** Users have a Gateway of k8sd's class. */
  readonly hasGateways?: boolean;
  /** A default StorageClass that k8sd did not create. */
  readonly otherDefaultClass?: string | undefined;
}

export type Observation =
  /** The message is the contract's text: "enabled at 10.152.183.10". */
  | { readonly working: true; readonly message: string }
  /** What is missing, and the remedy if there is one. */
  | { readonly working: false; readonly reason: string };

/** A part of the cluster that runs in Pods. The engine applies its objects; see `apply-feature.ts`. */
export interface Feature {
  /** The status shows only those with a FeatureName. Others are parts that several features share. */
  readonly name: FeatureName | "traefik";
  /** Shown by the API. */
  readonly version: string;
  readonly enabled: (config: ClusterConfig) => boolean;
  /**
   * Files in `$SNAP/manifests` with the CustomResourceDefinitions that the feature needs, as lists in JSON. They stay when it is disabled while
   * objects of these types exist.
   */
  readonly typeDefinitions?: readonly string[];
  /** All objects that the cluster has while the feature is enabled, in the order in which they are created. Pure. */
  readonly objects: (facts: FeatureFacts) => readonly Manifest[];
  /** Throws when something of others would break beside the feature. Then nothing is applied, and the status says why. */
  readonly refuse?: (kube: KubeClient, signal: AbortSignal) => Promise<void>;
  /** The same for CRDs of other tools, which k8sd cannot update. Only called while there are any. */
  readonly refuseCrds?: (kube: KubeClient, signal: AbortSignal) => Promise<void>;
  /** Checks whether the feature works. Only called while it is enabled and its objects are applied. */
  readonly observe: (facts: FeatureFacts, kube: KubeClient, signal: AbortSignal) => Promise<Observation>;
}

import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import type { IJSONSchemaProps } from "kubernetes-models/apiextensions.k8s.io/v1";
import { annotation, annotationFlag } from "../../core/config/annotations.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import type { KubeObject, Manifest, Resource } from "../../core/kube/resources.ts";
import { createUpgradeRecords, isOpen, type UpgradeRecord } from "../../core/ledger/upgrade-records.ts";
import type { KnownConfig } from "../../core/node/cluster-config.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { resyncMs } from "../../core/operations/triggers.ts";
import { allFeatures } from "../features/all-features.ts";
import { createFeatureRecords, type FeatureRecord } from "../features/common/records.ts";

interface UpgradeStatus {
  readonly phase: "NodeUpgrade" | "FeatureUpgrade" | "Completed" | "Failed";
  readonly strategy: "InPlace";
  readonly upgradedNodes: readonly string[];
}

interface UpgradeObject extends KubeObject {
  readonly status?: Partial<UpgradeStatus>;
}

const group = "k8sd.io";
const version = "v1alpha";
const upgrades: Resource<UpgradeObject> = { api: `/apis/${group}/${version}`, plural: "upgrades", namespaced: false };

const text: IJSONSchemaProps = { type: "string" };
const definition: Manifest = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: `upgrades.${group}` },
  spec: {
    group,
    names: { kind: "Upgrade", listKind: "UpgradeList", plural: "upgrades", singular: "upgrade" },
    scope: "Cluster",
    versions: [
      {
        name: version,
        served: true,
        storage: true,
        subresources: { status: {} },
        additionalPrinterColumns: [
          { name: "Phase", type: "string", jsonPath: ".status.phase" },
          { name: "Strategy", type: "string", jsonPath: ".status.strategy" },
        ],
        schema: {
          openAPIV3Schema: {
            type: "object",
            properties: {
              apiVersion: text,
              kind: text,
              metadata: { type: "object" },
              status: {
                type: "object",
                required: ["phase", "strategy"],
                properties: {
                  phase: { ...text, enum: ["NodeUpgrade", "FeatureUpgrade", "Completed", "Failed"] },
                  strategy: { ...text, enum: ["RollingUpgrade", "RollingDowngrade", "InPlace"] },
                  upgradedNodes: { type: "array", items: text },
                },
              },
            },
          },
        },
      },
    ],
  },
};

export interface UpgradeObjectDeps {
  readonly config: Pick<KnownConfig, "current">;
  readonly datastore: () => Promise<Datastore>;
  readonly kube: () => Promise<KubeClient>;
}

/** Publishes the state of the cluster's upgrade as an object of Kubernetes, for clients that wait for its end. */
export function publishUpgradeObject({ config, datastore, kube }: UpgradeObjectDeps): Controller {
  let published: string | undefined;
  return {
    name: "publish-upgrade-object",
    reconcile: async (signal) => {
      const known = config.current();
      if (known === undefined || annotationFlag(known.config, annotation.disableSeparateFeatureUpgrades)) {
        return resyncMs;
      }
      const data = await datastore();
      const record = await createUpgradeRecords(data).read(signal);
      const name = record && objectName(record);
      if (record === undefined || name === undefined) return resyncMs;
      const status = statusOf(record, await createFeatureRecords(data).list(signal));
      const wanted = JSON.stringify([record.id, status]);
      if (wanted === published) return resyncMs;
      const client = await kube();
      await client.apply(definition, { signal });
      // Fails until Kubernetes has accepted the type.
      await client.apply({ apiVersion: `${group}/${version}`, kind: "Upgrade", metadata: { name } }, { signal });
      const before = (await client.get(upgrades, { name }, { signal })).status?.phase;
      // A feature that breaks later is no part of the upgrade.
      const isOver = before === "Completed" && status.phase === "FeatureUpgrade";
      if (!isOver) await client.patch(upgrades, { name, subresource: "status" }, { status }, { signal });
      published = wanted;
      return resyncMs;
    },
  };
}

/** The contract's name; undefined without Kubernetes. */
function objectName({ kubernetes, nodes }: UpgradeRecord): string | undefined {
  const revision = nodes[0]?.revision.toLowerCase().replaceAll(/[^a-z0-9.]+/g, "-");
  if (kubernetes === undefined || revision === undefined) return undefined;
  return `cluster-upgrade-to-k8s-${kubernetes.replace(/^v/, "").toLowerCase()}-rev-${revision}`.replace(/[-.]+$/, "");
}

function statusOf({ phase, nodes }: UpgradeRecord, features: readonly FeatureRecord[]): UpgradeStatus {
  const follow = features.every(({ feature, state }) => {
    const current = allFeatures.find(({ name }) => name === feature);
    return state === undefined || current === undefined || (state.working && state.version === current.version);
  });
  const ended = phase === "done" ? (follow ? "Completed" : "FeatureUpgrade") : "Failed";
  const upgradedNodes = nodes.filter(({ state }) => state === "done").map(({ name }) => name);
  return {
    phase: isOpen({ phase }) ? "NodeUpgrade" : ended,
    strategy: "InPlace",
    upgradedNodes,
  };
}

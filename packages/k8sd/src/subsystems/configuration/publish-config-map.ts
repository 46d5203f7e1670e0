import type { KeyObject } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { isKind } from "@k8sd/lib/app-error.ts";
import { configMapData, signConfigMap } from "../../core/config/config-map.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { configMaps } from "../../core/kube/resources.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import { createLedgerStore } from "../../core/ledger/store.ts";
import type { KnownConfig } from "../../core/node/cluster-config.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { onObjects } from "../../core/operations/on-objects.ts";
import { resyncMs } from "../../core/operations/triggers.ts";
import type { Seal } from "../../core/secrets/seal.ts";
import { readSigningKey } from "../../core/secrets/signing-key.ts";

const ref = { namespace: "kube-system", name: "k8sd-config" };

export interface ClusterConfigMapDeps {
  readonly config: Pick<KnownConfig, "onChange">;
  readonly datastore: () => Promise<Datastore>;
  readonly kube: () => Promise<KubeClient>;
  readonly seal: () => Promise<Seal>;
}

/**
 * Publishes the cluster's configuration as the signed ConfigMap `kube-system/k8sd-config`. Cluster API considers a
 * control plane initialised when it exists.
 */
export function publishConfigMap(deps: ClusterConfigMapDeps): Controller {
  let key: KeyObject | undefined;

  async function publish(signal: AbortSignal): Promise<void> {
    const datastore = await deps.datastore();
    // Reads the ledger, because this node's copy may be older than what another control plane has published.
    const config = await createLedger(datastore).config(signal);
    if (config === undefined) return;
    key ??= await readSigningKey(createLedgerStore(datastore), await deps.seal(), signal);
    const data = signConfigMap(configMapData(config), key);
    const kube = await deps.kube();
    const found = await kube.get(configMaps, ref, { signal }).catch((error: unknown) => {
      if (isKind(error, "not-found")) return undefined;
      throw error;
    });
    if (found === undefined) {
      await kube.create(configMaps, { metadata: ref, data }, { signal });
    } else if (!isDeepStrictEqual({ ...found.data }, data)) {
      const removed = Object.fromEntries(Object.keys(found.data ?? {}).map((name) => [name, null]));
      await kube.patch(configMaps, ref, { data: { ...removed, ...data } }, { signal });
    }
  }

  return {
    name: "publish-config-map",
    triggers: [
      deps.config.onChange,
      onObjects(deps.kube, {
        resource: configMaps,
        fieldSelector: `metadata.namespace=${ref.namespace},metadata.name=${ref.name}`,
        relevant: ({ data }) => data ?? {},
      }),
    ],
    reconcile: async (signal) => {
      await publish(signal);
      return resyncMs;
    },
  };
}

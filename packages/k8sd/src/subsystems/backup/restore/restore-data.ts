import type { NodeSpec } from "../../../core/components/component.ts";
import { newK8sDatastore } from "../../../core/components/k8s-datastore.ts";
import type { Host } from "../../../core/host/host.ts";
import { datastoreOptions } from "../../../core/node/connections.ts";
import type { NodeContext } from "../../../core/node/context.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { runComponent } from "../../../core/node/run-component.ts";
import type { StepContext } from "../../../core/operations/plan.ts";
import { openStore } from "../../datastore/copy/store-access.ts";
import { engineOf } from "../../datastore/migrate/engines.ts";
import { makeEtcdData } from "../../datastore/migrate/new-datastore.ts";
import type { ManagedEngine } from "../../datastore/migrate/plan.ts";
import { keysFor } from "../format/key.ts";
import { loadSnapshot } from "../format/load.ts";
import { readRevoked } from "./copy-revocations.ts";
import { adoptRestoredLedger, type RestoredLedger } from "./restore-ledger.ts";
import type { RestoreFacts } from "./restore-plan.ts";

export interface RestoreDataDeps extends Pick<NodeContext, "host" | "now" | "nodeKey" | "versions"> {}

/** Running kube-apiservers renew their leases here every few seconds; those of the snapshot may be gone. */
const apiServersPrefix = "/registry/masterleases/";

/**
 * Creates an empty, stopped datastore. Its data will have revisions above the given one, and earlier revisions count as
 * compacted.
 */
export async function makeEmptyDatastore(
  { spec, clusterId }: Pick<LocalNode, "spec" | "clusterId">,
  { revision, recovery }: RestoreFacts,
  { services, ...host }: Host,
  signal: AbortSignal,
): Promise<void> {
  const engine = engineOf(spec);
  if (spec.datastore.engine === "etcd") {
    await makeEtcdData(spec, { revision, token: `${clusterId}-${recovery.id}` }, { services, ...host }, signal);
  } else {
    const component = newK8sDatastore(revision);
    await runComponent(component, spec, services, signal);
    await services.stop(component.name, signal);
  }
  await services.apply(engine.render(spec).service, signal);
}

/** @param key the administrator's key for snapshots */
export async function loadInto(spec: NodeSpec, { path }: RestoreFacts, key: string, context: StepContext) {
  const { signal } = context;
  await using target = openStore(await datastoreOptions(spec));
  const report = await loadSnapshot({
    path,
    unlock: (header) => keysFor(header.key, key),
    target,
    signal,
    trial: false,
    progress: (done, of) => context.progress({ done, of, note: "keys" }),
  });
  await target.data.txn({ success: [{ op: "delete", range: { prefix: apiServersPrefix } }] }, { signal });
  return report;
}

/** Turns the loaded data into that of a cluster with this node as its only control plane. */
export async function adoptLedgerAs(
  { nodeId, spec }: Pick<LocalNode, "nodeId" | "spec">,
  { epoch, recovery, podSubnetIndex }: RestoreFacts,
  deps: RestoreDataDeps,
  signal: AbortSignal,
): Promise<void> {
  const order: RestoredLedger = {
    self: {
      id: nodeId,
      name: spec.name,
      addresses: spec.addresses,
      k8sdAddress: spec.k8sdAddress,
      publicAddress: spec.publicAddress,
      publicKeyFingerprint: deps.nodeKey.fingerprint,
      meshPeer: deps.nodeKey.meshPeer,
      versions: await deps.versions(signal),
    },
    revoked: await readRevoked(deps.host.paths),
    podSubnetIndex,
    engine: spec.datastore.engine as ManagedEngine,
    epoch,
    recovery,
    at: deps.now(),
  };
  await using store = openStore(await datastoreOptions(spec));
  await adoptRestoredLedger(store.data, order, signal);
}

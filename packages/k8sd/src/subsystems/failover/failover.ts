import { failoverLevel } from "../../core/config/failover.ts";
import type { Core } from "../../core/core.ts";
import { answers } from "../../core/http/endpoint.ts";
import { serverUrl } from "../../core/kube/kubeconfig.ts";
import { createUpgradeRecords } from "../../core/ledger/upgrade-records.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { Member, Subsystem } from "../../core/subsystem.ts";
import { createChanges } from "./changes.ts";
import { failOverNodes } from "./fail-over-nodes.ts";
import { createFenceFiles } from "./fence/files.ts";
import { createFencePromise } from "./fence/promise.ts";
import { releaseNodes } from "./fence/release-nodes.ts";
import { reportFence } from "./fence/report-fence.ts";
import { probeMachines } from "./probe-machines.ts";
import { createWitness, type Witness } from "./witness.ts";

/** Moves the Pods of dead nodes. */
export function createFailover(core: Core): Subsystem {
  const { audit, log, members, notices, now } = core;
  const level = () => failoverLevel(core.config.current()?.config ?? core.self().config);
  const elapsed = (): number => performance.now();
  const [ofConfig, ofMesh, ofView, ofReturns] = [createChanges(), createChanges(), createChanges(), createChanges()];
  core.config.onChange(() => {
    for (const changes of [ofConfig, ofMesh, ofView, ofReturns]) changes.notify();
  });
  core.roster.onChange(ofMesh.notify);
  core.mesh.onLiveness((change) => {
    ofMesh.notify();
    if (change.now === "alive" && change.before !== "suspect") ofReturns.notify();
  });
  let witness: Witness | undefined;

  function ofControlPlane({ node, kube, datastore, afterApiServer }: Member): readonly Controller[] {
    const self = node.nodeId;
    const own = createWitness({ liveness: core.liveness, elapsed });
    witness = own;
    const alive = () => {
      const states = core.liveness();
      return members().filter(({ id }) => id === self || states?.get(id)?.state === "alive");
    };
    const shared = { audit, log, now, level, kube, alive };
    return [
      probeMachines({ witness: own, isOn: () => level() !== "off", members, changes: ofMesh, onView: ofView.notify }),
      failOverNodes({
        ...shared,
        self,
        members,
        ownView: own.view,
        askView: async ({ k8sdAddress }, signal) => {
          const response = await (await core.copies.clientFor(k8sdAddress)).ask("failoverEvidence", undefined, signal);
          return new Map(response.members.map(({ id, evidence }) => [id, evidence]));
        },
        isUpgrading: async (signal) =>
          (await createUpgradeRecords(await datastore()).read(signal))?.phase === "running",
        changes: ofView,
        notices,
        elapsed,
      }),
      afterApiServer(releaseNodes({ ...shared, changes: ofReturns })),
    ];
  }

  function ofNode({ node: { nodeId, spec }, isControlPlane }: Member): Controller {
    const files = createFenceFiles(core.paths);
    const controlPlanes = () => members().filter(({ role, state }) => role === "control-plane" && state === "active");
    return reportFence({
      isFenced: () => level() === "fenced" || core.self().spec.isFenced === true,
      controlPlanes: () => controlPlanes().length,
      otherServers: () =>
        controlPlanes().flatMap(({ id, addresses: [address] }) =>
          isControlPlane && id !== nodeId && address !== undefined ? [serverUrl(address, spec.securePort)] : [],
        ),
      files,
      promise: createFencePromise(spec.name, { paths: core.paths, files, log }),
      notices,
      changes: ofConfig,
    });
  }

  return {
    routes: [
      answers("failoverEvidence", async () => ({
        members: [...(witness?.view() ?? [])].map(([id, evidence]) => ({ id, evidence })),
      })),
    ],
    memberControllers: (member) => [
      ...(member.hasApiServer ? ofControlPlane(member) : []),
      member.node.kubernetes && ofNode(member),
    ],
  };
}

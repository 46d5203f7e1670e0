import { errorText } from "@k8sd/lib/app-error.ts";
import { awaitApiServer } from "../../core/kube/await-api-server.ts";
import { resourceOf } from "../../core/kube/kinds.ts";
import type { KubeObject, Resource } from "../../core/kube/resources.ts";
import type { NodeContext } from "../../core/node/context.ts";
import type { Executors, StepContext } from "../../core/operations/plan.ts";
import { idOf, readObject, titleOf } from "../features/common/compare-object.ts";
import type { ObjectId } from "../features/common/records.ts";
import { createCephCommand, findCephBinary } from "./ceph-command.ts";
import { findMonitors } from "./find-monitors.ts";
import { defaultFileSystem, defaultPool, findPlaces, volumeGroup } from "./find-places.ts";
import { type Ceph, type CephPlaces, cephObjects, drivers } from "./objects.ts";
import type { CephSecret, ConnectCephInput, ConnectCephStep, Findings } from "./plan.ts";

type Context = StepContext<ConnectCephInput, CephSecret>;

const csiDrivers: Resource<KubeObject> = { api: "/apis/storage.k8s.io/v1", plural: "csidrivers", namespaced: false };
/** Not k8sd's own, or applying the Namespace of a feature would remove the feature's fields from it. */
const fieldManager = "k8s";

export function createConnectCephExecutors({
  host,
  connections,
  log,
}: Pick<NodeContext, "host" | "connections" | "log">): Executors<ConnectCephStep, ConnectCephInput, CephSecret> {
  async function readyKube(context: Context) {
    const kube = await connections().kube();
    await awaitApiServer(kube, context);
    return kube;
  }

  async function checkPlaces(context: Context): Promise<void> {
    const binary = await findCephBinary(host.paths.snap);
    if (binary === undefined) {
      const warning = "Only the monitors were checked. For the key, the pool and the file system, install ceph-common.";
      return context.add({ warnings: [warning] });
    }
    const { input, signal } = context;
    const wanted = {
      rbdPool: input["rbd-pool"],
      rbdPoolAutoCreate: input["rbd-pool-auto-create"],
      fsName: input["fs-name"],
    };
    const command = createCephCommand(host, binary, cephOf(context), signal);
    const { missing, ...places } = await findPlaces(input, wanted, command);
    context.add({ places, warnings: missing.map((reason) => `One StorageClass is missing: ${reason}.`) });
  }

  async function applyObjects(context: Context): Promise<void> {
    const { input, signal } = context;
    const kube = await readyKube(context);
    const objects = cephObjects(cephOf(context), { ...placesOf(context), namespace: input.namespace });
    if (context.note === undefined) {
      // The Namespace always stays, because others may have put objects into it before the undo.
      const ids = objects.map(idOf).filter(({ kind }) => kind !== "Namespace");
      const existing = await Promise.all(ids.map((id) => readObject(id, kube, signal)));
      context.remember(ids.filter((_id, index) => existing[index] === undefined).map((id) => ({ ...id })));
    }
    for (const [done, object] of objects.entries()) {
      context.progress({ done, of: objects.length, note: titleOf(idOf(object)) });
      await kube.apply(object, { signal, fieldManager });
    }
    const classes = objects.filter(({ kind }) => kind === "StorageClass");
    context.add({ "storage-classes": classes.map(({ metadata }) => metadata.name) });
    const { places, warnings = [] } = context.added() as Partial<Findings>;
    if (places !== undefined) return;
    const create = `ceph fs subvolumegroup create ${placesOf(context).fsName} ${volumeGroup}`;
    const warning = `The StorageClass cephfs needs the subvolume group ${volumeGroup}. If it is missing, run '${create}'.`;
    // This step runs again after a crash.
    context.add({ warnings: [...new Set([...warnings, warning])] });
  }

  return {
    "find-monitors": {
      run: async (_step, { input, signal, add }) => add({ monitors: await findMonitors(input.monitors, signal) }),
    },
    // No undo: a new pool or subvolume group stays, because deleting it can destroy data.
    "find-places": { run: (_step, context) => checkPlaces(context) },
    "find-drivers": {
      run: async (_step, context) => {
        const { items } = await (await readyKube(context)).list(csiDrivers, { signal: context.signal });
        const installed = items.map(({ metadata }) => metadata?.name);
        context.add({ "missing-drivers": Object.values(drivers).filter((name) => !installed.includes(name)) });
      },
    },
    "apply-objects": {
      run: (_step, context) => applyObjects(context),
      // Deletes the new objects. The former content of the others is not journaled, because it has a key.
      undo: async (_step, { note, signal }) => {
        for (const id of (note ?? []) as unknown as readonly ObjectId[]) {
          await (await connections().kube()).delete(resourceOf(id), id, { signal }).catch((error: unknown) => {
            signal.throwIfAborted();
            // A failed undo would block all other operations, also those that repair kube-apiserver.
            log.warn({ object: titleOf(id), error: errorText(error) }, "Cannot delete Ceph object");
          });
        }
      },
    },
  };
}

function cephOf({ input, secret, added }: Context): Ceph {
  const { monitors = input.monitors } = added() as Partial<Findings>;
  return { fsid: input.fsid, monitors, user: input.user, key: secret.key };
}

function placesOf({ input, added }: Context): CephPlaces {
  const { places } = added() as Partial<Findings>;
  if (places !== undefined) return { rbdPool: places.rbdPool, fsName: places.fsName };
  return { rbdPool: input["rbd-pool"] ?? defaultPool, fsName: input["fs-name"] ?? defaultFileSystem };
}

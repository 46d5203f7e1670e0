import { randomBytes } from "node:crypto";
import type { CreateVolumeResponse, VolumeJobRequest } from "@k8sd/api-types";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { formatBytes } from "@k8sd/lib/bytes.ts";
import { poll } from "@k8sd/lib/wait.ts";
import { claims, type PersistentVolume } from "../../../core/kube/resources.ts";
import type { Executors, Json, StepContext } from "../../../core/operations/plan.ts";
import type { OpenCluster } from "../cluster.ts";
import { type LocalVolume, localVolumeOf, orMissing, selectedNode } from "../local-volume.ts";
import { deleteFormerCopies } from "./former-copies.ts";
import type { MovedVolume, MoveInput, MoveStep } from "./plan.ts";
import { isOver, podsUsing } from "./pods.ts";
import { replaceVolume } from "./replace-volume.ts";
import { held, rebound, released } from "./volume-states.ts";

type Context = StepContext<MoveInput>;

const podsMs = 300_000;
const intervalMs = 500;

const newTicket = (): string => randomBytes(32).toString("hex");

const copyOf = ({ name }: MovedVolume, context: Context): CreateVolumeResponse =>
  (context.added().copies as Record<string, CreateVolumeResponse>)[name] as CreateVolumeResponse;

export function createMoveExecutors(open: OpenCluster): Executors<MoveStep, MoveInput, undefined> {
  /** Records each object in the journal before it is deleted. @param change returns undefined to leave a volume alone */
  async function replaceAll(
    context: Context,
    change: (present: LocalVolume, volume: MovedVolume) => PersistentVolume | undefined,
  ): Promise<void> {
    const { kube } = await open();
    const recorded = { ...(context.note as Record<string, PersistentVolume> | undefined) };
    for (const volume of context.input.volumes) {
      const record = (object = recorded[volume.name]): PersistentVolume | undefined => {
        const present = object && localVolumeOf(object);
        const wanted = present && change(present, volume);
        if (wanted === undefined) return undefined;
        recorded[volume.name] = wanted;
        context.remember(recorded as unknown as Json);
        return wanted;
      };
      await replaceVolume(volume.name, record, kube, context.signal);
      if (volume.claim === undefined) continue;
      // A change of the claim makes Kubernetes bind it again at once.
      const [namespace = "", name = ""] = volume.claim.split("/");
      const { node = context.input.from.name } = localVolumeOf(recorded[volume.name] ?? {}) ?? {};
      const patch = { metadata: { annotations: { [selectedNode]: node } } };
      await kube.patch(claims, { namespace, name }, patch, { signal: context.signal }).catch(orMissing);
    }
  }

  async function runJob(node: string, request: VolumeJobRequest, signal: AbortSignal, tell?: (bytes: number) => void) {
    for (;;) {
      const state = await (await open()).ask(node, "volumeJob", request, signal);
      tell?.(state.bytes);
      if (state.done) return state;
    }
  }

  const teller =
    ({ progress, input }: Context, volume: MovedVolume) =>
    (bytes: number) =>
      progress({
        done: input.volumes.indexOf(volume) + 1,
        of: input.volumes.length,
        note: `${volume.claim ?? volume.name}: ${formatBytes(bytes)}`,
      });

  /** @returns true when no Pod on the source uses the volumes */
  async function evictPods({ input, signal }: Context): Promise<boolean> {
    const { kube } = await open();
    const all = (await Promise.all(input.volumes.map(({ claim }) => podsUsing(claim, kube, signal)))).flat();
    const left = all.filter((pod) => pod.spec?.nodeName === input.from.name && !isOver(pod));
    for (const { metadata: { name = "", namespace = "", deletionTimestamp } = {} } of left) {
      if (deletionTimestamp !== undefined) continue;
      await kube
        .evict({ namespace, name }, { signal })
        .catch(orMissing)
        .catch((error: unknown) => {
          // A disruption budget may allow it later.
          throw new AppError("unavailable", errorText(error));
        });
    }
    return left.length === 0;
  }

  return {
    "create-copies": {
      run: async (_step, { input, signal, add }) => {
        const { ask } = await open();
        const copies: Record<string, CreateVolumeResponse> = {};
        for (const { name, copy } of input.volumes)
          copies[name] = await ask(input.to.name, "createVolume", copy, signal);
        add({ copies });
      },
      undo: async (_step, { input, signal }) => {
        for (const { copy } of input.volumes) {
          await (await open()).ask(input.to.name, "deleteVolume", { path: copy.home }, signal).catch(() => {
            // A node that is down must not block later operations. 'k8s volumes' lists the copy as unclaimed.
            signal.throwIfAborted();
          });
        }
      },
    },

    "hold-volumes": {
      run: (_step, context) =>
        replaceAll(context, ({ object, path, move }, volume) => {
          if (path === volume.path && (move === undefined || move.by === context.input.by || move.id === volume.heldBy))
            return held(object, context.input);
          throw new AppError("conflict", `cannot move ${volume.claim}: another move has begun meanwhile`);
        }),
      undo: (_step, context) =>
        replaceAll(context, ({ object, move, path }, volume) =>
          path === volume.path && (move?.id ?? context.input.id) === context.input.id
            ? released(object, context.input)
            : undefined,
        ),
    },

    "stop-pods": {
      run: async (_step, context) => {
        const { input, signal } = context;
        const cluster = await open();
        const request = {
          directory: cluster.directory(),
          paths: input.volumes.map(({ path }) => path),
          measure: false,
        };
        // The node has the last word, because a Pod that was deleted by force may still run.
        const isUnused = async (): Promise<true | undefined> => {
          if (!(await evictPods(context))) return undefined;
          const { volumes } = await cluster.ask(input.from.name, "inspectVolumes", request, signal);
          return Object.values(volumes).every(({ usage }) => usage?.["in-use"] === false) || undefined;
        };
        await poll(isUnused, { what: "stop the Pods", deadlineMs: podsMs, signal, intervalMs });
      },
    },

    "copy-files": {
      run: async (_step, context) => {
        const { input, signal } = context;
        for (const volume of input.volumes) {
          const ticket = newTicket();
          await (await open()).ask(input.from.name, "offerVolume", { path: volume.path, ticket }, signal);
          const request = { path: copyOf(volume, context).path, ticket, from: input.from.name };
          await runJob(input.to.name, request, signal, teller(context, volume));
        }
      },
    },

    "verify-copies": {
      run: async (_step, context) => {
        const { input, signal } = context;
        for (const volume of input.volumes) {
          const ticket = newTicket();
          const [source, copy] = await Promise.all([
            runJob(input.from.name, { path: volume.path, ticket }, signal),
            runJob(input.to.name, { path: copyOf(volume, context).path, ticket }, signal, teller(context, volume)),
          ]);
          if (source.checksum !== undefined && source.checksum === copy.checksum) continue;
          throw new AppError("conflict", `cannot move ${volume.claim}: the copy differs from the source`, {
            remedy: "Stop the programs on the node that write to the volume, and try again.",
          });
        }
        context.commit(() => {});
      },
    },

    "rebind-claims": {
      run: (_step, context) =>
        replaceAll(context, ({ object, move, path }, volume) => {
          const copy = copyOf(volume, context);
          const isOurs = move?.id === context.input.id || (move === undefined && path === copy.path);
          return isOurs ? rebound(object, context.input, volume, copy) : undefined;
        }),
    },

    "delete-sources": {
      run: async (_step, { input, signal, add }) => {
        const options = { what: `see a ready Pod on ${input.to.name}`, deadlineMs: podsMs, signal, intervalMs };
        try {
          for (const volume of input.volumes) {
            const needs = { needsPod: input.hasPods };
            await poll(
              async () => (await deleteFormerCopies(volume, needs, await open(), signal)) || undefined,
              options,
            );
          }
        } catch (error) {
          signal.throwIfAborted();
          // The controller deletes them later.
          add({ kept: errorText(error) });
        }
      },
    },
  };
}

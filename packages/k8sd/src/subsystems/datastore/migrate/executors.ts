import { dirname } from "node:path";
import { readRevision } from "@k8sd/datastore/client/calls.ts";
import { syncDirectory } from "@k8sd/lib/write-file.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import { kubeApiserver } from "../../../core/components/kube-apiserver.ts";
import { kubeControllerManager } from "../../../core/components/kube-controller-manager.ts";
import { kubeScheduler } from "../../../core/components/kube-scheduler.ts";
import { portNeeds } from "../../../core/components/ports.ts";
import { conflictsError } from "../../../core/host/preflight.ts";
import type { ServiceSpec } from "../../../core/host/services/service-manager.ts";
import { createLedger, type EngineRecord } from "../../../core/ledger/ledger.ts";
import { awaitService } from "../../../core/node/await-service.ts";
import { datastoreOptions } from "../../../core/node/connections.ts";
import type { MemberRuntime, NodeContext } from "../../../core/node/context.ts";
import type { NodeKey } from "../../../core/node/key.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { runComponent } from "../../../core/node/run-component.ts";
import type { IdentityStore } from "../../../core/node-db/identity.ts";
import type { Executors, StepContext } from "../../../core/operations/plan.ts";
import { type Copy, startCopy } from "../copy/copy.ts";
import { startSharedCopy } from "../copy/shared-copy.ts";
import { openStore, type StoreAccess } from "../copy/store-access.ts";
import { claimantOf, claimTarget, clearTarget, releaseTarget, targetStore } from "./claim-external-datastore.ts";
import { sealDatabaseUrl } from "./database-url.ts";
import { dataOf, engineOf, loopbackOnlyEngineOf, onPort, targetOf } from "./engines.ts";
import { dropEtcdAccess, keepEtcdAccess, makeEngineCertificates, restoreExternalCa, urlOf } from "./etcd-access.ts";
import { clearDatabase, refuseData, removeData, removeTarget, startTarget } from "./new-datastore.ts";
import { type MigrateInput, type MigrateSecret, type MigrateStep, movesIn, movesOut } from "./plan.ts";
import { loneProblems } from "./preconditions.ts";
import { endTrial, tryEngine } from "./trial-start.ts";

export interface MigrateDeps extends Pick<NodeContext, "host" | "log" | "now" | "seal"> {
  readonly identity: Pick<IdentityStore<LocalNode>, "commit">;
  readonly runtime: Pick<MemberRuntime, "pause" | "resume">;
  readonly nodeKey: Pick<NodeKey, "certificate">;
}

/** The running copy. It ends with the daemon, and the migration is undone then. */
interface UnderWay extends AsyncDisposable {
  readonly copy: Copy;
  readonly target: StoreAccess;
}

/** With open watches kube-apiserver uses its whole stop timeout. Its clients retry in any case. */
const quickStopApiServer = (spec: NodeSpec): ServiceSpec => ({
  ...kubeApiserver.render(spec).service,
  stopTimeoutSeconds: 1,
});

export function createMigrateExecutors(
  deps: MigrateDeps,
): Executors<MigrateStep, MigrateInput, MigrateSecret | undefined> {
  const { host, log } = deps;
  const { services, paths } = host;
  let underWay: UnderWay | undefined;

  const access = { ...deps, paths };
  const sourceOf = async ({ before }: MigrateInput) => openStore(await datastoreOptions(before.spec));

  async function endCopy(): Promise<void> {
    const ended = underWay;
    underWay = undefined;
    await ended?.[Symbol.asyncDispose]();
  }

  /**
   * kube-apiserver needs a restart for another address. It also is the only writer that can be stopped when the
   * datastore is external.
   */
  const restartsApiServer = (input: MigrateInput): boolean =>
    input.before.kubernetes && (movesOut(input) || movesIn(input));

  async function restartLeaders(spec: NodeSpec, signal: AbortSignal): Promise<void> {
    const restart = { how: "restart", edits: "keep" } as const;
    await Promise.all(
      [kubeControllerManager, kubeScheduler].map((each) => runComponent(each, spec, services, signal, restart)),
    );
  }

  function reportPause(context: StepContext): void {
    const pauseMs = deps.now() - Date.parse(String(context.added()["paused-at"]));
    context.add({ "pause-ms": pauseMs });
    log.info({ pauseMs }, "The datastore accepts writes again");
    context.conclude(`writes were paused for ${pauseMs} ms`);
  }

  function current(): UnderWay {
    if (underWay !== undefined) return underWay;
    throw new Error("the copy of the datastore is not under way");
  }

  return {
    "set-up-target": {
      run: async (_step, context) => {
        const input = context.input;
        const { signal } = context;
        if (movesOut(input)) {
          context.remember({ own: true });
          await claimTarget(input, context.secret, signal);
          return;
        }
        const url = urlOf(context.secret);
        await refuseData(input.after.spec, url, host, signal);
        context.remember({ own: true });
        if (movesIn(input)) await makeEngineCertificates(input.after, access);
        await using source = await sourceOf(input);
        const sourceRevision = await readRevision(source.data, signal);
        await startTarget(input, { sourceRevision, url }, host, signal);
      },
      undo: async (_step, context) => {
        // Without a note the step has created nothing, and existing data belongs to others.
        if (context.note === undefined) return;
        const input = context.input;
        if (movesOut(input)) return clearTarget(input, context.secret, context.signal, log);
        await removeTarget(input, host, context.signal);
        if (movesIn(input)) await restoreExternalCa(access);
        const url = urlOf(context.secret);
        if (url !== undefined) await clearDatabase(url, context.signal, log);
      },
    },

    "start-elections": {
      run: (_step, { input, signal }) => restartLeaders(input.after.spec, signal),
      undo: (_step, { input, signal }) => restartLeaders(input.before.spec, signal),
    },

    "copy-data": {
      run: async (_step, context) => {
        const input = context.input;
        const stack = new AsyncDisposableStack();
        try {
          const source = stack.use(await sourceOf(input));
          const target = stack.use(await targetStore(input, context.secret));
          const progress = (done: number, of: number, note = "keys"): void => context.progress({ done, of, note });
          // The copy continues during the next steps, which end it.
          const signal = context.signal;
          const common = { source, target, signal, progress };
          const theirs = movesOut(input) ? "target" : movesIn(input) ? "source" : undefined;
          const copy = stack.use(
            theirs === undefined
              ? await startCopy(common)
              : await startSharedCopy({ ...common, shared: theirs, claimant: claimantOf(input) }),
          );
          underWay = { copy, target, [Symbol.asyncDispose]: () => stack.disposeAsync() };
        } catch (error) {
          await stack.disposeAsync();
          throw error;
        }
      },
      undo: endCopy,
    },

    "pause-writes": {
      run: async (_step, context) => {
        const input = context.input;
        const { before, ports } = input;
        if (restartsApiServer(input)) await services.apply(quickStopApiServer(before.spec), context.signal, "keep");
        await deps.runtime.pause();
        context.add({ "paused-at": new Date(deps.now()).toISOString() });
        if (restartsApiServer(input)) await services.stop(kubeApiserver.name, context.signal);
        if (movesIn(input)) return;
        const engine = loopbackOnlyEngineOf(before.spec);
        const spec = onPort(before.spec, ports.source);
        await runComponent(engine, spec, services, context.signal, { how: "restart" });
      },
      undo: async (_step, context) => {
        const input = context.input;
        const { spec } = input.before;
        await endCopy();
        if (!movesIn(input)) {
          const engine = engineOf(spec);
          await runComponent(engine, spec, services, context.signal, { how: "restart" });
        }
        if (restartsApiServer(input)) {
          await services.apply(kubeApiserver.render(spec).service, context.signal, "keep");
          await services.start(kubeApiserver.name, context.signal);
        }
        deps.runtime.resume();
      },
    },

    "finish-copy": {
      run: async (_step, context) => {
        const input = context.input;
        const { nodeId, before, after, ports } = input;
        const { signal } = context;
        const { copy, target } = current();
        await using source = movesIn(input)
          ? await sourceOf(input)
          : openStore(await datastoreOptions(onPort(before.spec, ports.source)));
        const report = await copy.finish(source);
        const conflicts = await loneProblems({ before, after }, { nodeId, datastore: async () => target.data }, signal);
        if (conflicts.length > 0) throw conflictsError("migrate the datastore", conflicts);
        const { type, "external-servers": servers } = after.config.datastore;
        await createLedger(target.data).setEngine({ type: type as EngineRecord["type"], servers }, signal);
        const { keys, leases, hash, sourceRevision, targetRevision } = report;
        log.info({ keys, leases, hash, sourceRevision, targetRevision }, "Copied and verified the data");
        context.conclude(`${keys} keys are equal`);
      },
    },

    "stop-engines": {
      run: async (_step, context) => {
        const { before, after } = context.input;
        await endCopy();
        if (movesOut({ after })) return services.stop(engineOf(before.spec).name, context.signal);
        const target = targetOf(context.input).name;
        const names = [engineOf(before.spec).name, engineOf(after.spec).name, target];
        await Promise.all([...new Set(names)].map((name) => services.stop(name, context.signal)));
        const { engine } = after.spec.datastore;
        if (engine === "sqlite" || engine === "etcd") {
          const data = dataOf(paths, engine);
          await syncDirectory(data);
          await syncDirectory(dirname(data));
        }
        const conflicts = await host.preflight.ports(
          portNeeds(after.spec, [engineOf(after.spec).name]),
          context.signal,
        );
        if (conflicts.length > 0) throw conflictsError("migrate the datastore", conflicts);
      },
    },

    "try-engine": {
      run: async (_step, context) => {
        const { spec } = context.input.after;
        await tryEngine(spec, deps.nodeKey.certificate(spec.name), host, context.signal);
      },
      undo: (_step, context) => endTrial(context.input.after.spec, host, context.signal),
    },

    "commit-engine": {
      run: async (_step, context) => {
        const { nodeId, clusterId, after } = context.input;
        context.commit(() => deps.identity.commit({ id: nodeId, clusterId, node: after }, deps.now()));
      },
    },

    "keep-access": {
      run: async (_step, context) => {
        const input = context.input;
        if (movesOut(input)) return keepEtcdAccess(context.secret, access);
        if (movesIn(input)) await dropEtcdAccess(access);
        await sealDatabaseUrl(paths, urlOf(context.secret), await deps.seal());
      },
    },

    "start-engine": {
      run: async (_step, context) => {
        const { spec } = context.input.after;
        const engine = engineOf(spec);
        await runComponent(engine, spec, services, context.signal);
        if (!movesIn(context.input)) reportPause(context);
      },
    },

    "switch-clients": {
      run: async (_step, context) => {
        const input = context.input;
        const { spec } = input.after;
        if (movesOut(input)) await releaseTarget(input, context.secret, context.signal);
        if (restartsApiServer(input)) {
          await runComponent(kubeApiserver, spec, services, context.signal, { edits: "keep" });
        }
        reportPause(context);
      },
    },

    "resume-member": { run: async () => deps.runtime.resume() },

    "await-api-server": {
      run: (_step, context) => awaitService(kubeApiserver, context.input.after.spec, services, context.signal),
    },

    "remove-source": {
      run: async (_step, context) => {
        const input = context.input;
        const { spec } = input.before;
        const leftover = [engineOf(spec).name, targetOf(input).name];
        const serving = movesOut(input) ? undefined : engineOf(input.after.spec).name;
        for (const name of leftover) if (name !== serving) await services.remove(name, context.signal);
        await removeData(spec, host);
      },
    },
  };
}

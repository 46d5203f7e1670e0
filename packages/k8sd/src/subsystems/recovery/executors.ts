import { cp, mkdir, readdir, rename, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { exists, namesIn } from "@k8sd/lib/read-file.ts";
import type { Logger } from "pino";
import type { NodeSpec } from "../../core/components/component.ts";
import { etcd, recoveringEtcd } from "../../core/components/etcd.ts";
import { restoreEtcd } from "../../core/datastore/etcd/restore.ts";
import { commitWholeWal } from "../../core/datastore/etcd/wal.ts";
import { conflictsError } from "../../core/host/preflight.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import { awaitService } from "../../core/node/await-service.ts";
import { etcdSpec, ownPeerUrl } from "../../core/node/datastore-spec.ts";
import type { LocalNode } from "../../core/node/record.ts";
import { runComponent } from "../../core/node/run-component.ts";
import type { IdentityStore } from "../../core/node-db/identity.ts";
import type { Executors } from "../../core/operations/plan.ts";
import { joinDatastore } from "../membership/join/datastore.ts";
import { type MemberServicesDeps, memberServices } from "./member-services.ts";
import type { RecoverInput, RecoverStep, RejoinInput, RejoinStep } from "./plan.ts";

export interface RecoverDeps extends MemberServicesDeps {
  readonly log: Logger;
  readonly identity: Pick<IdentityStore<LocalNode>, "commit">;
  /** Connects to this node's datastore. The caller closes the connection. */
  readonly connect: (spec: NodeSpec) => Promise<Datastore>;
}

/** Space for the copy's log during its replay. */
const spareBytes = 128 * 1024 * 1024;

async function sizeOf(directory: string): Promise<number> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  const sizes = await Promise.all(files.map(async ({ parentPath, name }) => (await stat(join(parentPath, name))).size));
  return sizes.reduce((sum, size) => sum + size, 0);
}

export function createRecoverExecutors(deps: RecoverDeps): Executors<RecoverStep, RecoverInput, undefined> {
  const { host } = deps;
  const { paths, services } = host;
  const { start, executors } = memberServices(deps);
  const data = join(paths.etcd, "data");
  const scratch = join(paths.etcd, "recovery");
  const copy = join(scratch, "copy");
  const rebuilt = join(scratch, "rebuilt");
  return {
    ...executors,

    "copy-data": {
      run: async (_step, { signal }) => {
        await rm(scratch, { recursive: true, force: true });
        const bytes = 2 * (await sizeOf(data)) + spareBytes;
        const conflicts = await host.preflight.system({ freeDisk: [{ path: paths.etcd, bytes }] }, signal);
        if (conflicts.length > 0) throw conflictsError("recover", conflicts);
        await mkdir(scratch, { mode: 0o700 });
        await cp(data, copy, { recursive: true, preserveTimestamps: true });
      },
      undo: () => rm(scratch, { recursive: true, force: true }),
    },

    "replay-log": {
      run: async (_step, context) => {
        const { spec } = context.input.before;
        await commitWholeWal(copy);
        const alone = recoveringEtcd(copy);
        await runComponent(alone, spec, services, context.signal, { patienceMs: context.patienceMs });
        // etcd writes all applied entries to disk when it stops.
        await services.stop(etcd.name, context.signal);
      },
      undo: async (_step, context) => {
        await services.stop(etcd.name, context.signal);
        await services.apply(etcd.render(context.input.before.spec).service, context.signal);
      },
    },

    "rebuild-data": {
      run: (_step, context) => {
        const { after, epoch, clusterId, recovery } = context.input;
        return restoreEtcd(host.run, {
          bin: paths.bin,
          from: join(copy, "member", "snap", "db"),
          to: rebuilt,
          name: after.spec.name,
          peerUrl: ownPeerUrl(after.spec, etcdSpec(after.spec)),
          clusterToken: `${clusterId}-${epoch}-${recovery.id}`,
          signal: context.signal,
        });
      },
      undo: () => rm(rebuilt, { recursive: true, force: true }),
    },

    "begin-epoch": {
      run: async (_step, context) => {
        const { nodeId, clusterId, after } = context.input;
        context.commit(() => deps.identity.commit({ id: nodeId, clusterId, node: after }, deps.now()));
      },
    },

    "put-in-place": {
      run: async (_step, context) => {
        const { backup } = context.input;
        if (await exists(rebuilt)) {
          await mkdir(dirname(backup), { recursive: true, mode: 0o700 });
          if (!(await exists(backup))) await rename(data, backup);
          await rename(rebuilt, data);
        }
        await rm(scratch, { recursive: true, force: true });
      },
    },

    "start-datastore": {
      run: async (_step, context) => {
        const { spec } = context.input.after;
        await services.apply(etcd.render(spec).service, context.signal);
        await start(spec, [etcd.name], context);
      },
    },

    "record-epoch": {
      run: async (_step, context) => {
        const { after, epoch, recovery } = context.input;
        await using datastore = await deps.connect(after.spec);
        await createLedger(datastore).beginEpoch(epoch, recovery, context.signal);
      },
    },
  };
}

export function createRejoinExecutors(
  deps: Omit<RecoverDeps, "connect">,
): Executors<RejoinStep, RejoinInput, undefined> {
  const { host, log } = deps;
  const { paths, services } = host;
  const { executors } = memberServices(deps);
  const data = join(paths.etcd, "data");
  return {
    ...executors,

    yield: {
      run: async (_step, context) => {
        const { nodeId, clusterId, after } = context.input;
        context.commit(() => deps.identity.commit({ id: nodeId, clusterId, node: after }, deps.now()));
      },
    },

    "set-aside": {
      run: async (_step, context) => {
        const { backup } = context.input;
        await mkdir(dirname(backup), { recursive: true, mode: 0o700 });
        if ((await namesIn(data)).length > 0 && !(await exists(backup))) await rename(data, backup);
      },
    },

    "join-datastore": {
      run: async (_step, context) => {
        // Removes the data of an interrupted attempt, because a member must not return without the entries it
        // confirmed.
        await services.stop(etcd.name, context.signal);
        await rm(data, { recursive: true, force: true });
        const { spec } = context.input.after;
        await joinDatastore(spec, context, { services, log });
        await awaitService(etcd, spec, services, context.signal, context.patienceMs);
      },
    },
  };
}

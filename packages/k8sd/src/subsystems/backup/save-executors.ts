import { readFile, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { undefinedIfForbidden } from "@k8sd/datastore/client/calls.ts";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { ensureDirectory, syncDirectory } from "@k8sd/lib/write-file.ts";
import { datastoreKind } from "../../core/components/datastore-kind.ts";
import { neededPrefixes } from "../../core/datastore/external/etcd.ts";
import { conflictsError } from "../../core/host/preflight.ts";
import { createLedgerStore } from "../../core/ledger/store.ts";
import { datastoreOptions } from "../../core/node/connections.ts";
import type { NodeContext } from "../../core/node/context.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { IdentityStore, NodeIdentity } from "../../core/node-db/identity.ts";
import type { Executors, StepContext } from "../../core/operations/plan.ts";
import { openStore, type StoreAccess } from "../datastore/copy/store-access.ts";
import { pathOf, storePath } from "./list.ts";
import { localLock } from "./local-key.ts";
import { removeOutdatedFiles, removeOutdatedObjects } from "./retention.ts";
import { type PlainKeys, plainConnection, runWork, type WorkOptions } from "./run-worker.ts";
import { createS3Store } from "./s3/client.ts";
import type { S3Options } from "./s3/request.ts";
import type { SaveInput, SaveStep } from "./save-plan.ts";
import { encodeClusterSecrets, secretsToSave } from "./secrets.ts";
import { createSnapshotSettings, type SnapshotSettings, withoutKey, withoutStore } from "./settings.ts";
import { workerArgv } from "./worker-argv.ts";

export interface SaveDeps extends Pick<NodeContext, "host" | "log" | "now" | "seal" | "versions"> {
  readonly identity: Pick<IdentityStore<LocalNode>, "read">;
}

/** Space for headers and the log of the test restore, in addition to the datastore's size. */
const spareBytes = 64 * 1024 * 1024;

/** Derived from the input, so that the undo finds the file of a killed save. */
const temporaryOf = ({ directory, name }: SaveInput): string => join(directory, `.${name}.tmp`);
export function createSaveExecutors(deps: SaveDeps): Executors<SaveStep, SaveInput, undefined> {
  const { host, log } = deps;
  const { paths } = host;
  const scratch = join(paths.state, "snapshot-trial");
  /** Keys of the untested file, which otherwise needs the administrator's key. */
  let made: { readonly id: string; readonly keys: PlainKeys } | undefined;

  function member(): NodeIdentity<LocalNode> {
    const self = deps.identity.read();
    if (self !== undefined) return self;
    throw new AppError("not-initialised", "cannot save a snapshot: the node is not part of a cluster");
  }

  const open = async (): Promise<StoreAccess> => openStore(await datastoreOptions(member().node.spec));

  async function withSettings<T>(use: (settings: SnapshotSettings) => Promise<T>): Promise<T> {
    await using store = await open();
    return await use(createSnapshotSettings(createLedgerStore(store.data), await deps.seal()));
  }

  async function storeOptions(signal: AbortSignal): Promise<S3Options> {
    const options = await withSettings((settings) => settings.store(signal));
    if (options === undefined) throw withoutStore();
    return options;
  }

  const workOptions = (context: StepContext): WorkOptions => ({
    argv: workerArgv(),
    signal: context.signal,
    progress: context.progress,
  });

  const removeTemporary = (input: SaveInput): Promise<void> => rm(temporaryOf(input), { force: true });

  return {
    "look-for-room": {
      run: async (_step, context) => {
        const { directory, reserveBytes } = context.input;
        await ensureDirectory(directory, 0o700);
        await using store = await open();
        const { dbSize = 0 } = (await undefinedIfForbidden(store.data.status({ signal: context.signal }))) ?? {};
        // A snapshot is never larger than the datastore, and the test restore needs a second datastore.
        // A reserve has to remain also when both are on one disk.
        const reserved = reserveBytes === undefined ? 0 : 3 * dbSize + reserveBytes;
        const freeDisk = [
          { path: directory, bytes: Math.max(dbSize + spareBytes, reserved) },
          { path: paths.state, bytes: 2 * dbSize + spareBytes },
        ];
        const conflicts = await host.preflight.system({ freeDisk }, context.signal);
        if (conflicts.length > 0) throw conflictsError("save a snapshot", conflicts);
      },
    },

    "write-snapshot": {
      run: async (_step, context) => {
        const input = context.input;
        const { signal } = context;
        const { node: self, clusterId } = member();
        const seal = await deps.seal();
        const own = await secretsToSave(paths, seal);
        const secrets = encodeClusterSecrets(own);
        const versions = await deps.versions(signal);
        const lock = await (input.localKey
          ? localLock(input.directory)
          : withSettings((settings) => settings.lock(signal)));
        if (lock === undefined) throw withoutKey();
        const header = {
          id: input.id,
          cluster: { id: clusterId, epoch: self.epoch ?? 1 },
          node: self.spec.name,
          engine: datastoreKind(self.spec.datastore),
          createdAt: input.createdAt,
          versions: { ...versions },
          origin: input.origin,
          store: input.store,
        };
        const datastore = plainConnection(await datastoreOptions(self.spec));
        // An external etcd may hold other data, and the cluster may only read its own keys.
        const prefixes = self.spec.datastore.engine === "external" ? { prefixes: neededPrefixes } : {};
        const path = temporaryOf(input);
        const work = { kind: "write", datastore, ...prefixes, path, header, lock, secrets } as const;
        const { keys, count, revision } = await runWork(work, workOptions(context));
        // Values sealed with a newer key could not be opened after a restore.
        if ((await readFile(paths.sealKey)).toString("base64") !== own.sealKey) {
          throw new AppError("unavailable", "cannot save a snapshot: the seal key changed meanwhile", {
            remedy: "Try again in a moment.",
          });
        }
        context.progress({ done: count, of: count, note: `keys of revision ${revision}` });
        made = { id: input.id, keys };
      },
      undo: (_step, context) => removeTemporary(context.input),
    },

    "try-restore": {
      run: async (_step, context) => {
        const input = context.input;
        const current = made;
        if (current?.id !== input.id)
          throw new Error("the snapshot was not written by this process, so its keys are unknown");
        const argv = [join(paths.bin, "k8s-datastore")];
        const work = { kind: "try", path: temporaryOf(input), keys: current.keys, argv, directory: scratch } as const;
        const { hash, keys, count } = await runWork(work, workOptions(context));
        log.info({ keys, count, hash }, "Tested the snapshot with a restore");
        made = undefined;
      },
      undo: async () => {
        made = undefined;
        await rm(scratch, { recursive: true, force: true });
      },
    },

    upload: {
      run: async (_step, context) => {
        const input = context.input;
        const options = await storeOptions(context.signal);
        const store = createS3Store(options, deps);
        const { signal } = context;
        const [path, note] = [temporaryOf(input), storePath(options, input.name)];
        await store.putFile(input.name, path, signal, (done, of) => context.progress({ done, of, note }));
        const { size } = await stat(path);
        const kept = await store.size(input.name, signal);
        if (kept === size) return;
        throw new AppError("unavailable", `cannot upload the snapshot: the store has ${kept} of ${size} bytes`, {
          remedy: "Try again, or save it to a directory.",
        });
      },
      undo: async (_step, context) => {
        const input = context.input;
        try {
          const options = await storeOptions(context.signal);
          await createS3Store(options, deps).discard(input.name, context.signal);
        } catch (error) {
          context.signal.throwIfAborted();
          // The uploaded snapshot is complete and tested, so leaving it in the store is harmless.
          log.warn({ name: input.name, error: errorText(error) }, "Cannot remove a snapshot from the store");
        }
      },
    },

    "put-in-place": {
      run: async (_step, context) => {
        const input = context.input;
        if (input.store) {
          context.commit(() => {});
          await removeTemporary(input);
          return;
        }
        await rename(temporaryOf(input), pathOf(input));
        await syncDirectory(input.directory);
        context.commit(() => {});
      },
      undo: (_step, context) => rm(pathOf(context.input), { force: true }),
    },

    "remove-outdated": {
      run: async (_step, context) => {
        const { directory, keep, store, origin } = context.input;
        if (keep === 0 || origin === undefined) return;
        try {
          const { clusterId } = member();
          const retention = { clusterId, origin, store, keep, saved: context.input.name };
          if (!store) return await removeOutdatedFiles(directory, retention);
          await removeOutdatedObjects(await storeOptions(context.signal), retention, deps, context.signal);
        } catch (error) {
          // The snapshot is saved. The next save tries again.
          log.warn({ directory, error: errorText(error) }, "Cannot remove outdated snapshots");
        }
      },
    },
  };
}

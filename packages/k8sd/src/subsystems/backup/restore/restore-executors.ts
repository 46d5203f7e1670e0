import { dirname } from "node:path";
import { ensureDirectory, removeFile, syncDirectory, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { Logger } from "pino";
import { datastoreOptions } from "../../../core/node/connections.ts";
import { removeFiles } from "../../../core/node/create-files.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { withPathsOf } from "../../../core/node/spec.ts";
import { writeCertificates } from "../../../core/node/write-first-certificates.ts";
import type { IdentityStore } from "../../../core/node-db/identity.ts";
import type { Executors } from "../../../core/operations/plan.ts";
import { createKeyring } from "../../../core/secrets/keyring.ts";
import { addSavedKeys } from "../../../core/secrets/saved-keys.ts";
import type { Seal } from "../../../core/secrets/seal.ts";
import { keepPresentAuthorities } from "../../certificates/rotate-ca/keep-present.ts";
import { cleanAfter } from "../../cleanup/remove-leftovers.ts";
import { openStore } from "../../datastore/copy/store-access.ts";
import { bringBack, setAside } from "../../datastore/migrate/back-up-replaced-data.ts";
import { dataOf, engineOf } from "../../datastore/migrate/engines.ts";
import type { ManagedEngine } from "../../datastore/migrate/plan.ts";
import { type MemberServicesDeps, memberServices } from "../../recovery/member-services.ts";
import { adoptLedgerAs, loadInto, makeEmptyDatastore, type RestoreDataDeps } from "./restore-data.ts";
import { applyEncryption } from "./restore-encryption.ts";
import type { RebuildSecret, RebuildStep, RestoreInput, RestoreSecret, RestoreStep } from "./restore-plan.ts";

export interface RestoreExecutorsDeps extends RestoreDataDeps, MemberServicesDeps {
  readonly log: Logger;
  readonly identity: Pick<IdentityStore<LocalNode>, "commit">;
}

export function createRestoreExecutors(
  deps: RestoreExecutorsDeps,
): Executors<RestoreStep, RestoreInput, RestoreSecret> {
  const { host, log } = deps;
  const { paths, services } = host;
  const { start, executors } = memberServices(deps);
  const dataOfThis = ({ before }: RestoreInput): string => dataOf(paths, before.spec.datastore.engine as ManagedEngine);

  return {
    ...executors,

    "start-services": {
      run: async (step, context) => {
        await applyEncryption(context.input.after.spec, services.files);
        await executors["start-services"].run(step, context);
      },
    },

    "set-aside": {
      run: async (_step, context) => {
        const input = context.input;
        const data = dataOfThis(input);
        await setAside(data, input.backup);
        await syncDirectory(dirname(data));
      },
      undo: (_step, context) => bringBack(dataOfThis(context.input), context.input.backup),
    },

    "start-empty": {
      run: async (_step, context) => {
        const { after, facts } = context.input;
        const { directories } = engineOf(after.spec).render(after.spec);
        for (const { path, mode } of directories) await ensureDirectory(path, mode);
        await makeEmptyDatastore(after, facts, host, context.signal);
        await start(after.spec, [engineOf(after.spec).name], context);
      },
      undo: async (_step, context) => {
        const { spec } = context.input.before;
        const engine = engineOf(spec);
        await services.stop(engine.name, context.signal);
        await services.apply(engine.render(spec).service, context.signal);
      },
    },

    "load-snapshot": {
      run: async (_step, context) => {
        const { after, facts } = context.input;
        const { keys, leases, hash, revision } = await loadInto(after.spec, facts, context.secret.key, context);
        log.info({ keys, leases, hash, revision }, "Loaded and verified the snapshot");
      },
    },

    "take-over": {
      run: async (_step, context) => {
        const { after, facts } = context.input;
        await using store = openStore(await datastoreOptions(after.spec));
        const savedKeys = Buffer.from(context.secret.sealKey, "base64");
        await addSavedKeys(createKeyring(paths), savedKeys, store.data, context.signal);
        await adoptLedgerAs(after, facts, deps, context.signal);
        await keepPresentAuthorities(store.data, paths, context.signal);
      },
    },

    "begin-epoch": {
      run: async (_step, context) => {
        const { nodeId, clusterId, after } = context.input;
        await syncDirectory(dirname(dataOfThis(context.input)));
        context.commit(() => deps.identity.commit({ id: nodeId, clusterId, node: after }, deps.now()));
      },
    },
  };
}

export interface RebuildExecutorsDeps extends RestoreDataDeps {
  readonly log: Logger;
  readonly seal: () => Promise<Seal>;
}

/** Steps that replace bootstrap steps when restoring on a new machine. */
export function createRebuildExecutors(deps: RebuildExecutorsDeps): Executors<RebuildStep, LocalNode, RebuildSecret> {
  const { host, log } = deps;
  const { paths, services } = host;
  return {
    "bring-certificates": {
      run: async (_step, context) => {
        const { pki, sealKey } = context.secret;
        // Written first, because everything sealed on this node uses the cluster's key.
        await writeFileAtomic({ path: paths.sealKey, content: Buffer.from(sealKey, "base64"), mode: 0o600 });
        await writeCertificates(context.input, pki, context, { ...deps, paths });
      },
      undo: async (_step, context) => {
        await removeFiles(context);
        await removeFile(paths.sealKey);
      },
    },

    "make-datastore": {
      run: (step, context) => makeEmptyDatastore(context.input, step.args.facts, host, context.signal),
      undo: async (_step, context) => {
        const { name } = engineOf(context.input.spec);
        await services.stop(name, context.signal);
        await cleanAfter(name, withPathsOf(context.input, host), context.signal);
      },
    },

    "bring-data": {
      run: async (step, context) => {
        const input = context.input;
        const { facts } = step.args;
        const { keys, leases, hash, revision } = await loadInto(input.spec, facts, context.secret.key, context);
        log.info({ keys, leases, hash, revision }, "Loaded and verified the snapshot");
        await adoptLedgerAs(input, facts, deps, context.signal);
      },
    },
  };
}

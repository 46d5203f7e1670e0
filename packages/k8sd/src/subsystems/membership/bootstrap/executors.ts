import { basename, join } from "node:path";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { removeFile } from "@k8sd/lib/write-file.ts";
import { enabledComponents } from "../../../core/components/all-components.ts";
import type { ComponentSpec, NodeSpec } from "../../../core/components/component.ts";
import { datastoreKind } from "../../../core/components/datastore-kind.ts";
import { kernelNeeds } from "../../../core/components/kernel-needs.ts";
import { conflictsError } from "../../../core/host/preflight.ts";
import { removeTuning, tuneSystem } from "../../../core/host/sysctl.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import { defaultSnapshotSchedule } from "../../../core/ledger/snapshot-schedule.ts";
import { allowNewDatastore, forbidNewDatastore } from "../../../core/node/allow-new-datastore.ts";
import { awaitService } from "../../../core/node/await-service.ts";
import type { MemberRuntime, NodeContext } from "../../../core/node/context.ts";
import { createDirectories, createFiles, removeDirectories, removeFiles } from "../../../core/node/create-files.ts";
import { prepareEncryption } from "../../../core/node/prepare-encryption.ts";
import { datastoreService, type LocalNode, purposeOf } from "../../../core/node/record.ts";
import { withPathsOf } from "../../../core/node/spec.ts";
import { writeCertificates } from "../../../core/node/write-first-certificates.ts";
import type { Executors, StepContext } from "../../../core/operations/plan.ts";
import { keysWrite, onlyNewest, withNewKey } from "../../../core/secrets/encryption-keys.ts";
import { cleanAfter } from "../../cleanup/remove-leftovers.ts";
import { isTakenOver } from "../../cleanup/taken-over-files.ts";
import { importImages } from "../../images/import-images.ts";
import { cniPluginNames, installCniPlugins } from "../../network/cni/cni-plugins.ts";
import { routerLinks } from "../../network/routing/router-links.ts";
import { checkHost, existing } from "./check-host.ts";
import { forgetCluster } from "./external.ts";
import { nodeFiles } from "./node-files.ts";
import type { BootstrapSecret, BootstrapStep } from "./plan.ts";

export interface BootstrapDeps
  extends Pick<NodeContext, "host" | "log" | "now" | "identity" | "original" | "seal" | "nodeKey" | "versions"> {
  /** Connects to the datastore of a node that is not a member yet. The caller closes the connection. */
  readonly connect: (spec: NodeSpec) => Promise<Datastore>;
  readonly runtime: Pick<MemberRuntime, "open" | "close" | "resume">;
}

function componentsOf(context: StepContext<LocalNode>, names: readonly string[]): readonly ComponentSpec[] {
  return enabledComponents(context.input.spec).filter((component) => names.includes(component.name));
}

/** A node that joins finds the cluster's data. */
function createsDatastore({ spec, via }: LocalNode, services: readonly string[]): boolean {
  return via === undefined && services.some((name) => name === datastoreService(spec));
}

export function createBootstrapExecutors(deps: BootstrapDeps): Executors<BootstrapStep, LocalNode, BootstrapSecret> {
  const { host } = deps;
  const { paths, services } = host;
  const datastores = [paths.datastore, paths.etcd];

  return {
    "check-host": {
      run: async (step, context) => {
        const { services: names, notes = [] } = step.args;
        const { input, signal } = context;
        const found = await checkHost({ input, services: names, secret: context.secret.pki }, host, signal);
        if (found.conflicts.length > 0) throw conflictsError(purposeOf(input), found.conflicts);
        const all = [...notes, ...found.notes];
        if (all.length > 0) context.conclude(all.join("; "));
      },
    },

    "create-directories": {
      run: async (step, context) => {
        const { spec, nodeConfig } = context.input;
        await createDirectories(
          [
            { path: paths.args, mode: 0o700 },
            { path: paths.confD, mode: 0o700 },
            { path: paths.lock, mode: 0o700 },
            { path: paths.kubernetes, mode: 0o755 },
            { path: paths.pki, mode: 0o700 },
            { path: paths.etcdPki, mode: 0o700 },
            ...(nodeConfig.disableSystemTuning ? [] : [paths.sysctlD, paths.modulesLoadD]).map((path) => ({
              path,
              mode: 0o755,
            })),
            ...componentsOf(context, step.args.services).flatMap((component) => component.render(spec).directories),
          ],
          context,
          datastores,
        );
      },
      undo: (_step, context) => removeDirectories(context, context.input.spec.paths, datastores),
    },

    "tune-system": {
      run: async (_step, { input, signal }) => {
        const needs = kernelNeeds(input.spec, input.kubernetes);
        const links = await routerLinks(input.spec, host, signal);
        // A node with a root of its own does not change the machine's kernel settings.
        const options = { paths, needs, routerLinks: links, begin: true, procSys: join(paths.root, "proc/sys") };
        await tuneSystem(options, { run: host.run, log: deps.log }, signal);
      },
      undo: () => removeTuning(paths),
    },

    "write-certificates": {
      run: async (_step, context) => {
        await writeCertificates(context.input, context.secret.pki, context, { ...deps, paths });
      },
      undo: (_step, context) => removeFiles(context),
    },

    "install-services": {
      run: async (step, context) => {
        const input = context.input;
        const { spec, kubernetes } = input;
        const components = componentsOf(context, step.args.services);
        const plugins = kubernetes ? cniPluginNames.map((name) => join(paths.cniBin, name)) : [];
        const alreadyThere = new Set(await existing(plugins));
        await createFiles(
          nodeFiles(input, components),
          context,
          plugins.filter((path) => !alreadyThere.has(path)),
        );
        if (kubernetes) {
          const foreign = new Set([...alreadyThere].map((path) => basename(path)));
          await installCniPlugins({ from: join(paths.bin, "cni"), to: paths.cniBin, foreign }, context.signal);
        }
        for (const component of components) await services.apply(component.render(spec).service, context.signal);
      },
      undo: async (step, context) => {
        for (const name of step.args.services.toReversed()) await services.remove(name, context.signal);
        const { spec } = context.input;
        const written = componentsOf(context, step.args.services).flatMap(({ render }) => render(spec).service.files);
        await removeFiles(context, (path) => isTakenOver(path, spec.paths, written));
      },
    },

    "start-services": {
      run: async (step, context) => {
        if (createsDatastore(context.input, step.args.services)) await allowNewDatastore(paths);
        await prepareEncryption(context.input, step.args.services, deps, context.signal);
        for (const [index, name] of step.args.services.entries()) {
          await services.start(name, context.signal);
          context.progress({ done: index + 1, of: step.args.services.length, note: name });
        }
      },
      undo: async (step, context) => {
        await forbidNewDatastore(paths);
        for (const name of step.args.services.toReversed()) {
          await services.stop(name, context.signal);
          await cleanAfter(name, withPathsOf(context.input, host), context.signal);
        }
        if (step.args.services.includes("kube-apiserver")) await removeFile(paths.encryptionConfig);
      },
    },

    "await-services": {
      run: async (step, context) => {
        let done = 0;
        await Promise.all(
          componentsOf(context, step.args.services).map(async (component) => {
            await awaitService(component, context.input.spec, services, context.signal, context.patienceMs);
            done += 1;
            context.progress({ done, of: step.args.services.length, note: component.name });
          }),
        );
        await forbidNewDatastore(paths);
      },
    },

    "import-images": {
      run: (_step, context) => importImages(withPathsOf(context.input, host), deps.log, context.signal),
    },

    "record-cluster": {
      run: async (_step, context) => {
        const input = context.input;
        const versions = await deps.versions(context.signal);
        const seal = await deps.seal();
        const firstKey = () => keysWrite(onlyNewest(withNewKey(undefined, seal, deps.now())), seal);
        await using datastore = await deps.connect(input.spec);
        await createLedger(datastore).found(
          {
            cluster: { id: input.clusterId, epoch: 1, createdAt: deps.now() },
            member: {
              id: input.nodeId,
              name: input.spec.name,
              addresses: input.spec.addresses,
              k8sdAddress: input.spec.k8sdAddress,
              publicAddress: input.spec.publicAddress,
              role: input.spec.role,
              state: "active",
              publicKeyFingerprint: deps.nodeKey.fingerprint,
              meshPeer: deps.nodeKey.meshPeer,
              versions,
            },
            config: input.config,
            snapshotSchedule: defaultSnapshotSchedule(input.nodeId, deps.now()),
            records: input.spec.encryptsSecrets ? [firstKey()] : [],
          },
          context.signal,
        );
      },
      undo: async (_step, context) => {
        const input = context.input;
        // A managed datastore is removed with its files.
        if (datastoreKind(input.spec.datastore) !== "external") return;
        // The cluster belongs to the original.
        if (deps.original() !== undefined) return;
        // A leaving node has stopped k8s-datastore already. The cluster's data in the database is then its owner's to
        // delete.
        const server = datastoreService(input.spec);
        if (server !== undefined && (await services.status(server, context.signal)).state !== "running") return;
        await using datastore = await deps.connect(input.spec);
        await forgetCluster(datastore, input, context.signal);
      },
    },

    "open-listener": {
      run: (step) => deps.runtime.open(step.args.address),
      undo: () => deps.runtime.close(),
    },

    "commit-node": {
      run: async (_step, context) => {
        const input = context.input;
        const member = { id: input.nodeId, clusterId: input.clusterId, node: input };
        context.commit(() => deps.identity.commit(member, deps.now()));
        deps.runtime.resume();
      },
    },
  };
}

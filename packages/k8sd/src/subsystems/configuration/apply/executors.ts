import { isDeepStrictEqual } from "node:util";
import { errorText } from "@k8sd/lib/app-error.ts";
import type { ComponentSpec, NodeSpec } from "../../../core/components/component.ts";
import type { SavedFiles } from "../../../core/host/services/service-files.ts";
import { awaitService } from "../../../core/node/await-service.ts";
import type { MemberRuntime, NodeContext } from "../../../core/node/context.ts";
import { accessId, readAccessFiles, writeAccessFiles } from "../../../core/node/datastore-access.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { runComponent } from "../../../core/node/run-component.ts";
import { runningComponents } from "../../../core/node/service-changes.ts";
import type { IdentityStore } from "../../../core/node-db/identity.ts";
import type { Executors } from "../../../core/operations/plan.ts";
import type { EtcdAccess } from "../../../core/pki/supplied.ts";
import { changeClusterSecrets, readClusterSecrets } from "../../../core/secrets/cluster-secrets.ts";
import { openAccess } from "../../../core/secrets/datastore-access.ts";
import { cleanAfter } from "../../cleanup/remove-leftovers.ts";
import type { UpdateInput, UpdateStep } from "./plan.ts";

export interface UpdateDeps extends Pick<NodeContext, "host" | "log" | "now" | "seal"> {
  readonly identity: Pick<IdentityStore<LocalNode>, "commit">;
  readonly runtime: Pick<MemberRuntime, "pause" | "resume">;
}

export function createUpdateExecutors(deps: UpdateDeps): Executors<UpdateStep, UpdateInput, undefined> {
  const { host, log } = deps;
  const { services } = host;

  /** Changes the credentials for an external etcd that control planes get when they join. */
  async function changeAccess(access: EtcdAccess): Promise<void> {
    await changeClusterSecrets(host.paths, await deps.seal(), (known) => ({ ...known, ...noAccess, ...access }));
  }

  /** Writes the credentials from before the update. */
  async function restoreAccess(): Promise<void> {
    await writeAccessFiles(host.paths, await readClusterSecrets(host.paths, await deps.seal()));
  }

  return {
    "write-access": {
      run: async (_step, context) => {
        const { before, after } = context.input;
        if (context.note === undefined) {
          // The undo restores these. The files may have been replaced by hand.
          await changeAccess(await readAccessFiles(before.spec));
          context.remember("kept");
        }
        await writeAccessFiles(host.paths, openAccess(after.config, await deps.seal()) ?? {});
      },
      undo: async (_step, context) => {
        if (context.note !== undefined) await restoreAccess();
      },
    },

    "seal-access": {
      run: async (_step, context) => changeAccess(await readAccessFiles(context.input.after.spec)),
    },

    "change-service": {
      run: async ({ args: { service, action } }, context) => {
        const { before, after } = context.input;
        const component = componentOf(action === "stop" ? before : after, service);
        if (action === "stop") {
          await services.stop(service, context.signal);
          await cleanAfter(service, host, context.signal);
          return;
        }
        const wanted = component.render(after.spec).service;
        if (context.note === undefined) context.remember(await services.files.save(wanted));
        if (action === "reload") await services.files.apply(wanted, "keep");
        else await runComponent(component, after.spec, services, context.signal, { how: "restart", edits: "keep" });
      },
      undo: async ({ args: { service, action } }, context) => {
        if (action === "stop") return services.start(service, context.signal);
        // What somebody changed by hand is not taken back, nor what they correct in the meantime.
        if (context.note === undefined || action === "restart") return;
        await services.files.restore(context.note as SavedFiles);
        if (action === "reload") return;
        if (action === "start") return services.stop(service, context.signal);
        const { before, after } = context.input;
        // Steps are undone in reverse order, and the service reads the files now.
        if (accessId(before.spec) !== accessId(after.spec)) await restoreAccess();
        await services.restart(service, context.signal);
        const component = componentOf(before, service);
        await awaitService(component, before.spec, services, context.signal).catch((error: unknown) => {
          context.signal.throwIfAborted();
          log.error({ service, error: errorText(error) }, "A service has its old settings back and does not get ready");
        });
      },
    },

    "commit-node": {
      run: async (_step, context) => {
        const { after } = context.input;
        context.commit(() =>
          deps.identity.commit({ id: after.nodeId, clusterId: after.clusterId, node: after }, deps.now()),
        );
      },
    },

    "resume-member": {
      run: async (_step, context) => {
        const { before, after } = context.input;
        if (isDeepStrictEqual(usedByMember(before), usedByMember(after))) return;
        await deps.runtime.pause();
        deps.runtime.resume();
      },
    },
  };
}

const noAccess: EtcdAccess = {
  "datastore-ca-crt": undefined,
  "datastore-client-crt": undefined,
  "datastore-client-key": undefined,
};

function componentOf(node: LocalNode, service: string): ComponentSpec {
  const found = runningComponents(node).find(({ name }) => name === service);
  if (found !== undefined) return found;
  throw new Error(`${service} does not run on this node`);
}

/** What k8sd itself works with; the rest is for the services alone. */
function usedByMember({ spec }: LocalNode): Omit<NodeSpec, "kubelet" | "extraArgs" | "oidc" | "security"> {
  const { kubelet: _kubelet, extraArgs: _args, oidc: _oidc, security: _security, ...used } = spec;
  return used;
}

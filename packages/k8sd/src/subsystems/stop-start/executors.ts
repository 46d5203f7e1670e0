import { errorText } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { enabledComponents } from "../../core/components/all-components.ts";
import { removeKeepalived } from "../../core/components/keepalived.ts";
import { stopPods } from "../../core/components/runtime-pods.ts";
import type { Core } from "../../core/core.ts";
import { killContainers } from "../../core/host/containers.ts";
import { connectAs } from "../../core/kube/connect-as.ts";
import { awaitService } from "../../core/node/await-service.ts";
import { serviceStages } from "../../core/node/record.ts";
import type { Executors, StepContext } from "../../core/operations/plan.ts";
import { informCluster } from "./inform-cluster.ts";
import type { StartStep, StopStep } from "./plan.ts";
import { showStopped } from "./show-stopped.ts";

type Deps = Pick<Core, "host" | "identity" | "member" | "members" | "self" | "notices" | "runtime" | "now">;

function setStopped({ identity, member, now }: Deps, stopped: true | undefined, context: StepContext): void {
  const self = member();
  context.commit(() => identity.commit({ ...self, node: { ...self.node, stopped } }, now()));
}

export function createStopExecutors(deps: Deps): Executors<StopStep, object, undefined> {
  const { host, notices, runtime, self } = deps;

  return {
    "mark-stopped": {
      run: async (_step, context) => {
        await runtime.pause();
        await removeKeepalived(host, context.signal);
        await runtime.close();
        setStopped(deps, true, context);
        notices.clear();
        showStopped(deps);
      },
      undo: async () => runtime.resume(),
    },

    "stop-kubelet": { run: (_step, { signal }) => host.services.stop("kubelet", signal) },

    "inform-cluster": {
      run: async (_step, { add, signal }) => {
        const { name, paths } = self().spec;
        try {
          using kube = await connectAs(paths, "kubelet");
          await informCluster(name, kube, deps.now(), signal);
        } catch (error) {
          signal.throwIfAborted();
          add({
            warnings: [`The cluster was not informed, so it treats ${name} as switched off: ${errorText(error)}`],
          });
        }
      },
    },

    "stop-pods": {
      run: (_step, { patienceMs, signal }) => stopPods(self().spec.paths.containerd.socket, patienceMs, signal),
    },

    "stop-services": {
      run: async (_step, context) => {
        const node = self();
        const names = serviceStages(node).flat().toReversed();
        for (const [done, name] of names.entries()) {
          context.progress({ done, of: names.length, note: name });
          await host.services.stop(name, context.signal);
        }
        // Containers outlive a containerd that was down or did not respond.
        if (node.kubernetes) await killContainers(node.spec.paths.containerd.socket, context.signal);
      },
    },
  };
}

export function createStartExecutors(deps: Deps): Executors<StartStep, object, undefined> {
  const { services } = deps.host;

  async function startServices({ patienceMs, signal }: StepContext): Promise<void> {
    const node = deps.self();
    // Other nodes need a control plane or a quorum, which may still be stopped.
    const waits = !deps.members().some(({ id, role }) => role === "control-plane" && id !== node.nodeId);
    const deadline = withDeadline(signal, patienceMs);
    for (const stage of serviceStages(node)) {
      for (const name of stage) await services.start(name, deadline);
      const awaited = waits ? enabledComponents(node.spec).filter(({ name }) => stage.includes(name)) : [];
      await Promise.all(awaited.map((component) => awaitService(component, node.spec, services, deadline)));
    }
  }

  return {
    "mark-started": {
      run: async (_step, context) => {
        setStopped(deps, undefined, context);
        showStopped(deps);
      },
    },

    "start-services": {
      run: async (_step, context) => {
        // A failed step would be retried for ever, and block the operations that repair the node.
        await startServices(context).catch((error: unknown) => {
          context.signal.throwIfAborted();
          context.add({ warnings: [`k8sd keeps trying to start the services: ${errorText(error)}`] });
        });
        deps.runtime.resume();
      },
    },
  };
}

import { enabledComponents } from "../../core/components/all-components.ts";
import type { NodeSpec } from "../../core/components/component.ts";
import type { Host } from "../../core/host/host.ts";
import { awaitService } from "../../core/node/await-service.ts";
import type { MemberRuntime, NodeContext } from "../../core/node/context.ts";
import { prepareEncryption } from "../../core/node/prepare-encryption.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Executors, StepContext } from "../../core/operations/plan.ts";
import type { ServicesSteps } from "./plan.ts";

export interface MemberServicesDeps extends Pick<NodeContext, "seal" | "now"> {
  readonly host: Host;
  readonly runtime: Pick<MemberRuntime, "pause" | "resume">;
}

/** Steps that stop everything that uses the datastore during a change, and start it again. */
export function memberServices(deps: MemberServicesDeps) {
  const { host, runtime } = deps;
  const { services } = host;

  async function start(spec: NodeSpec, names: readonly string[], context: StepContext): Promise<void> {
    for (const name of names) await services.start(name, context.signal);
    const components = enabledComponents(spec).filter(({ name }) => names.includes(name));
    await Promise.all(
      components.map((component) => awaitService(component, spec, services, context.signal, context.patienceMs)),
    );
  }

  const executors: Executors<ServicesSteps> = {
    "stop-services": {
      run: async (step, { signal }) => {
        await runtime.pause();
        for (const name of step.args.services.toReversed()) await services.stop(name, signal);
      },
      undo: async (step, { signal }) => {
        // Does not wait until the services are ready, because the datastore may have no quorum.
        for (const name of step.args.services) await services.start(name, signal);
        runtime.resume();
      },
    },
    "start-services": {
      run: async (step, context) => {
        const { after } = context.input as { readonly after: LocalNode };
        await prepareEncryption(after, step.args.services, deps, context.signal);
        await start(after.spec, step.args.services, context);
      },
    },
    "resume-member": { run: async () => runtime.resume() },
  };
  return { start, executors };
}

import { isKind } from "@k8sd/lib/app-error.ts";
import { awaitApiServer } from "../../../core/kube/await-api-server.ts";
import type { NodeContext } from "../../../core/node/context.ts";
import type { Executors } from "../../../core/operations/plan.ts";
import type { PurgeInput, PurgeStep } from "./plan.ts";

export function createPurgeExecutors({
  connections,
}: Pick<NodeContext, "connections">): Executors<PurgeStep, PurgeInput> {
  return {
    "delete-objects": {
      run: async (_step, context) => {
        const { input, signal } = context;
        const kube = await connections().kube();
        await awaitApiServer(kube, context);
        for (const [done, object] of input.objects.entries()) {
          context.progress({ done, of: input.objects.length });
          await kube.delete(object.resource, object, { uid: object.uid, signal }).catch((error: unknown) => {
            // A conflict means a new object of the same name, whose deletion nobody has confirmed.
            if (!isKind(error, "conflict")) throw error;
          });
        }
      },
    },
  };
}

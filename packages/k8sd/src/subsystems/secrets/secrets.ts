import type { Core } from "../../core/core.ts";
import { operation } from "../../core/operations/operation.ts";
import { storedAsIs } from "../../core/operations/plan.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import { createSecretsApi } from "./api.ts";
import { createErase } from "./erase/erase.ts";
import { createEraseExecutors } from "./erase/executors.ts";
import { eraseOperation } from "./erase/plan.ts";
import { followEncryptionKeys } from "./follow-encryption-keys.ts";
import { createRotation } from "./rotation.ts";
import { secretsRoutes } from "./routes.ts";

/** kube-apiserver ends a write after 34 seconds. */
const graceMs = 35_000;

/** The encryption of Kubernetes' Secret objects at rest, and the rotation of its key. */
export function createSecrets(core: Core): Subsystem {
  const { paths, seal, now } = core;
  return {
    routes: secretsRoutes(createSecretsApi(core)),
    operations: [
      operation(eraseOperation, { input: storedAsIs(), executors: createEraseExecutors(core), usesMember: true }),
    ],
    memberControllers: ({ node: { nodeId, clusterId }, hasApiServer, datastore, kube }) => {
      if (!hasApiServer) return [];
      const erase = createErase(core);
      const extraArgs = () => core.self().spec.extraArgs["kube-apiserver"];
      const follow = createRotation({
        nodeId,
        clusterId,
        paths,
        seal,
        now,
        datastore,
        kube,
        extraArgs,
        erase,
        graceMs,
      });
      return [followEncryptionKeys({ datastore, follow })];
    },
  };
}

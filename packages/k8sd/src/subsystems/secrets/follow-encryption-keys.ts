import { readRevision } from "@k8sd/datastore/client/calls.ts";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { encryptionPrefix } from "../../core/secrets/encryption-keys.ts";

interface FollowDeps {
  readonly datastore: () => Promise<Datastore>;
  /** @returns the longest pause until the next call */
  readonly follow: (signal: AbortSignal) => Promise<number>;
}

/** Keeps kube-apiserver's keys for Secrets as the ledger has them, and takes part in their rotation. */
export function followEncryptionKeys(deps: FollowDeps): Controller {
  return {
    name: "follow-encryption-keys",
    reconcile: async (signal) => {
      const datastore = await deps.datastore();
      const from = (await readRevision(datastore, signal)) + 1;
      const pauseMs = await deps.follow(signal);
      if (pauseMs === 0) return 0;
      const changes = datastore.watch({ prefix: encryptionPrefix }, { from, signal: withDeadline(signal, pauseMs) });
      for await (const { kind } of changes) if (kind !== "progress") break;
      return 0;
    },
  };
}

import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { removeFile, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { removeFiles } from "../../../core/node/create-files.ts";
import { writeCertificates } from "../../../core/node/write-first-certificates.ts";
import type { Executor, Executors, Step } from "../../../core/operations/plan.ts";
import { peerClientOf } from "../../../core/peers/client.ts";
import { createNatLink } from "../../network/nat/nat-link.ts";
import { findWireguardObstacle, removeWireguardLink } from "../../network/routing/wireguard.ts";
import { type BootstrapDeps, createBootstrapExecutors } from "../bootstrap/executors.ts";
import { joinDatastore, leaveDatastore } from "./datastore.ts";
import type { JoinInput, JoinSecret, JoinStep } from "./plan.ts";

/** A fifth of a reservation's lifetime. */
const renewMs = 120_000;
/** If the cluster does not answer, the reservation expires by itself. */
const releaseMs = 15_000;
/** Clock difference that is worth a warning. */
const notableSkewMs = 5_000;

export function createJoinExecutors(deps: BootstrapDeps): Executors<JoinStep, JoinInput, JoinSecret> {
  const { host, log } = deps;
  const { "record-cluster": _record, "commit-node": _commit, ...shared } = createBootstrapExecutors(deps);

  /** Renews the reservation while a step runs. */
  function renewing<S extends Step>(executor: Executor<S, JoinInput, JoinSecret>): Executor<S, JoinInput, JoinSecret> {
    return {
      ...executor,
      run: async (step, context) => {
        const link = peerClientOf(context.input, deps);
        const renew = (): void => {
          link.advance("renew", context.signal).catch((error: unknown) => {
            // The last step fails with the cluster's reason if the reservation has expired.
            log.warn({ error: errorText(error) }, "Cannot renew the reservation");
          });
        };
        const timer = setInterval(renew, renewMs);
        try {
          await executor.run(step, context);
        } finally {
          clearInterval(timer);
        }
      },
    };
  }

  return {
    ...shared,

    announce: {
      run: async (_step, context) => {
        const input = context.input;
        const seconds = (Math.abs(input.skewMs) / 1000).toFixed(1);
        if (Math.abs(input.skewMs) > notableSkewMs) {
          const note = `this node's clock is ${seconds} s ${input.skewMs > 0 ? "behind" : "ahead of"} the cluster's`;
          context.progress({ done: 0, of: 1, note });
          log.warn({ skewMs: input.skewMs }, "Clock differs from the cluster's");
        }
        await peerClientOf(input, deps).advance("begin", context.signal);
      },
      undo: async (_step, context) => {
        // The membership belongs to the original.
        if (deps.original() !== undefined) return;
        try {
          await peerClientOf(context.input, deps).advance("release", withDeadline(context.signal, releaseMs));
        } catch (error) {
          context.signal.throwIfAborted();
          log.warn({ error: errorText(error) }, "Cannot release the reservation, it expires by itself");
        }
      },
    },

    "create-wireguard": {
      run: async (_step, { input, signal }) => {
        const obstacle = await findWireguardObstacle(host, signal);
        if (obstacle === undefined) return createNatLink(input.spec, host, signal);
        throw new AppError("conflict", `cannot join behind NAT without WireGuard: ${obstacle}`, {
          remedy: "Install what is missing, then join again with the same token.",
        });
      },
      undo: (_step, { signal }) => removeWireguardLink(host, signal),
    },

    "write-certificates": {
      run: async (_step, context) => {
        const { pki, sealKey } = context.secret;
        // Written first, because everything sealed on this node uses the cluster's key.
        if (sealKey !== undefined) {
          await writeFileAtomic({ path: host.paths.sealKey, content: Buffer.from(sealKey, "base64"), mode: 0o600 });
        }
        await writeCertificates(context.input, pki, context, { ...deps, paths: host.paths });
      },
      undo: async (_step, context) => {
        await removeFiles(context);
        await removeFile(host.paths.sealKey);
      },
    },

    "join-datastore": renewing({
      run: (_step, context) => joinDatastore(context.input.spec, context, { services: host.services, log }),
      undo: async (_step, context) => {
        // The cluster has already removed a leaving member, which has no etcd any more.
        if (deps.identity.read() !== undefined) return;
        await leaveDatastore(context.input.spec, context.signal, { services: host.services, log });
      },
    }),
    "await-services": renewing(shared["await-services"]),
    "import-images": renewing(shared["import-images"]),

    admit: {
      run: async (_step, context) => {
        const input = context.input;
        await peerClientOf(input, deps).advance("commit", context.signal);
        const member = { id: input.nodeId, clusterId: input.clusterId, node: input };
        context.commit(() => deps.identity.commit(member, deps.now()));
        deps.runtime.resume();
      },
    },
  };
}

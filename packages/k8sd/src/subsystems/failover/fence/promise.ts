import { AppError, errorText, isKind } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import type { Paths } from "../../../core/host/paths.ts";
import { connectAs } from "../../../core/kube/connect-as.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { type Node, nodes } from "../../../core/kube/resources.ts";
import type { FenceFiles } from "./files.ts";
import { fencingAnnotation, hasWatchdog, isFencedByUs, watchdogAnnotation } from "./marks.ts";
import { renewalBy } from "./permit.ts";

/** A node's promise to stop its Pods, on its own Node. Each call has a new connection, so that it avoids a dead control plane. */
export interface FencePromise {
  /** Resolves when the cluster responds. */
  check(signal: AbortSignal): Promise<unknown>;
  /** @returns false when the node is out of service */
  renew(signal: AbortSignal): Promise<boolean>;
  /** Afterwards the cluster does not fence the node. Throws when it has done so already. */
  withdraw(signal: AbortSignal): Promise<void>;
}

const callMs = 6_000;

export interface PromiseDeps {
  readonly paths: Pick<Paths, "kubeconfig">;
  readonly files: Pick<FenceFiles, "servers" | "setRefusal">;
  readonly log: Logger;
}

export function createFencePromise(name: string, { paths, files, log }: PromiseDeps): FencePromise {
  type Write = (promise: "true" | null) => Promise<unknown>;
  let failures = 0;

  /** A control plane whose own API server is down has not lost the cluster. */
  async function connect(): Promise<KubeClient> {
    const servers = [undefined, ...((await files.servers()) ?? [])];
    return connectAs(paths, "kubelet", servers[failures % servers.length]);
  }

  async function withNode<T>(
    abort: AbortSignal,
    use: (node: Node | undefined, write: Write) => Promise<T>,
  ): Promise<T> {
    const signal = withDeadline(abort, callMs);
    using kube = await connect();
    const node = await kube.get(nodes, { name }, { signal }).catch((error: unknown) => {
      if (isKind(error, "not-found")) return undefined;
      failures++;
      throw error;
    });
    return await use(node, (promise) => {
      const annotations = { [watchdogAnnotation]: promise, [fencingAnnotation]: null };
      const metadata = { resourceVersion: node?.metadata?.resourceVersion, annotations };
      return kube.patch(nodes, { name }, { metadata }, { signal });
    });
  }

  return {
    check: (signal) => withNode(signal, async () => true),
    renew: (signal) =>
      withNode(signal, async (node, write) => {
        const renewal = renewalBy(node);
        let refusal: string | undefined;
        if (renewal === "contested") await write("true");
        else if (renewal === "renewed" && node !== undefined && !hasWatchdog(node)) {
          // A webhook may refuse this until its own Pod runs here.
          refusal = await write("true").then(() => undefined, errorText);
          if (refusal !== undefined) log.warn({ error: refusal }, "Cannot write the promise");
        }
        await files.setRefusal(refusal);
        return renewal !== "revoked";
      }),
    withdraw: (signal) =>
      withNode(signal, async (node, write) => {
        if (node !== undefined && isFencedByUs(node)) {
          throw new AppError("conflict", `cannot end the fencing of ${name}: the cluster has not released it yet`);
        }
        if (node !== undefined && hasWatchdog(node)) await write(null);
      }),
  };
}

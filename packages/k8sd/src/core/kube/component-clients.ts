import { isDeepStrictEqual } from "node:util";
import type { Paths } from "../host/paths.ts";
import { type Component, readCredentials } from "./connect-as.ts";
import { createKubeClient, type KubeClient } from "./kube-client.ts";

export interface ComponentClients extends Disposable {
  /** Disposing the client ends its watches. Idle connections stay open for the next caller. */
  connect(component: Component): Promise<KubeClient>;
}

interface Shared {
  readonly credentials: unknown;
  readonly client: KubeClient;
  users: number;
}

/** Shares one client for each component until its credentials change, because a TLS handshake costs as much as ten requests. */
export function createComponentClients(paths: Pick<Paths, "kubeconfig">): ComponentClients {
  const current = new Map<Component, Shared>();

  function release(shared: Shared | undefined): void {
    if (shared !== undefined && --shared.users === 0) shared.client[Symbol.dispose]();
  }

  return {
    connect: async (component) => {
      const credentials = await readCredentials(paths, component);
      const known = current.get(component);
      // The map counts as a user.
      const shared =
        known !== undefined && isDeepStrictEqual(known.credentials, credentials)
          ? known
          : { credentials, client: createKubeClient(credentials), users: 1 };
      if (shared !== known) release(known);
      current.set(component, shared);
      shared.users++;
      const disposed = new AbortController();
      return {
        ...shared.client,
        watch: (resource, options) =>
          shared.client.watch(resource, { ...options, signal: AbortSignal.any([options.signal, disposed.signal]) }),
        [Symbol.dispose]: () => {
          if (!disposed.signal.aborted) release(shared);
          disposed.abort();
        },
      };
    },
    [Symbol.dispose]: () => {
      for (const { client } of current.values()) client[Symbol.dispose]();
      current.clear();
    },
  };
}

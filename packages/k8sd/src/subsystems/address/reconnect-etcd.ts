import type { Logger } from "pino";
import type { Host } from "../../core/host/host.ts";
import type { ServiceManager } from "../../core/host/services/service-manager.ts";
import type { Socket } from "../../core/host/sockets.ts";
import type { Self } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";

export interface ReconnectDeps {
  readonly host: Pick<Host, "interfaces"> & { readonly services: Pick<ServiceManager, "restart"> };
  readonly active: () => Self | undefined;
  readonly isBusy: () => boolean;
  readonly log: Pick<Logger, "warn">;
}

const periodMs = 5_000;

/**
 * Restarts etcd when it is connected to its peers from an address that the machine no longer has. The kernel chooses the
 * source address, so it is often the one from before `k8s set-address`. etcd waits on such a connection for minutes.
 */
export function reconnectEtcd(
  deps: ReconnectDeps,
  connections: () => Promise<readonly Pick<Socket, "localAddress" | "remotePort">[]>,
): Controller {
  /** The machine's addresses when the connections were last read. Reading them is slow on a busy node. */
  let checked: string | undefined;
  return {
    name: "reconnect-etcd",
    reconcile: async (signal) => {
      const spec = deps.active()?.node.spec;
      if (spec?.role !== "control-plane" || spec.datastore.engine !== "etcd") return periodMs;
      const own = deps.host.interfaces().flatMap(({ addresses }) => addresses.map(({ address }) => address));
      // etcd cannot start without the node's address.
      if (own.join() === checked || !own.includes(spec.addresses[0] ?? "") || deps.isBusy()) return periodMs;
      const { peerPort } = spec.datastore;
      const stale = (await connections()).find(
        ({ localAddress, remotePort }) => remotePort === peerPort && !own.includes(localAddress),
      );
      if (stale !== undefined) {
        deps.log.warn({ address: stale.localAddress }, "Restarting etcd, its source address is gone");
        await deps.host.services.restart("etcd", signal);
      }
      checked = own.join();
      return periodMs;
    },
  };
}

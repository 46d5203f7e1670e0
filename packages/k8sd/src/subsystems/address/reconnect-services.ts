import type { Logger } from "pino";
import type { Host } from "../../core/host/host.ts";
import type { ServiceManager } from "../../core/host/services/service-manager.ts";
import type { Socket } from "../../core/host/sockets.ts";
import type { LocalNode, Self } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";

export interface ReconnectDeps {
  readonly host: Pick<Host, "interfaces"> & { readonly services: Pick<ServiceManager, "restart"> };
  readonly active: () => Self | undefined;
  readonly isBusy: () => boolean;
  readonly log: Pick<Logger, "warn">;
}

const periodMs = 5_000;

/**
 * The service that is slow to notice a dead connection to other nodes, and the port that it calls. etcd waits for minutes, and
 * kubelet behind the proxy until its Node is not Ready. The clients of the datastore and the mesh reconnect by themselves.
 */
function slowService({ spec, kubernetes }: LocalNode): { readonly name: string; readonly port: number } | undefined {
  if (spec.role === "worker") return kubernetes ? { name: "k8s-apiserver-proxy", port: spec.securePort } : undefined;
  return spec.datastore.engine === "etcd" ? { name: "etcd", port: spec.datastore.peerPort } : undefined;
}

/**
 * Restarts a service that is connected to other nodes from an address that the machine no longer has. The kernel chooses the
 * source address, so it is often the one from before `k8s set-address`.
 */
export function reconnectServices(
  deps: ReconnectDeps,
  connections: () => Promise<readonly Pick<Socket, "localAddress" | "remotePort">[]>,
): Controller {
  /** The machine's addresses when the connections were last read. Reading them is slow on a busy node. */
  let checked: string | undefined;
  return {
    name: "reconnect-services",
    reconcile: async (signal) => {
      const node = deps.active()?.node;
      const service = node && slowService(node);
      if (node === undefined || service === undefined) return periodMs;
      const own = deps.host.interfaces().flatMap(({ addresses }) => addresses.map(({ address }) => address));
      // etcd cannot start without the node's address.
      if (own.join() === checked || !own.includes(node.spec.addresses[0] ?? "") || deps.isBusy()) return periodMs;
      const stale = (await connections()).find(
        ({ localAddress, remotePort }) => remotePort === service.port && !own.includes(localAddress),
      );
      if (stale !== undefined) {
        deps.log.warn(
          { service: service.name, address: stale.localAddress },
          "Restarting a service whose source address is gone",
        );
        await deps.host.services.restart(service.name, signal);
      }
      checked = own.join();
      return periodMs;
    },
  };
}

import { isDeepStrictEqual } from "node:util";
import { hostPort, splitHostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { isLoopback } from "@k8sd/lib/ip.ts";
import type { NodeSpec } from "../../core/components/component.ts";
import { defaultPort, nodeIps, parseAddress } from "../../core/config/choose-node-address.ts";
import { readPublicAddress } from "../../core/config/public-address.ts";
import type { Host } from "../../core/host/host.ts";
import { ownPeerUrl } from "../../core/node/datastore-spec.ts";
import type { Home, LocalNode } from "../../core/node/record.ts";
import { changeNode } from "../../core/node/spec.ts";

/**
 * Computes the node with another address and the host's current hostname; undefined without a change. The node keeps
 * its name, because Kubernetes and etcd identify it by that.
 * @param home set when the node moves by itself
 */
export function movedInput(
  before: LocalNode,
  text: string,
  host: Pick<Host, "hostname" | "interfaces">,
  home?: Home | undefined,
): LocalNode | undefined {
  const interfaces = host.interfaces();
  const requested = parseAddress(text, interfaces);
  if (requested.ip === before.spec.virtualIp) {
    throw new AppError("invalid", `cannot move the node to ${requested.ip}: it is the virtual IP of the API`, {
      field: "address",
      remedy: "Use an address that belongs to this machine alone.",
    });
  }
  if (before.kubernetes && isLoopback(requested.ip) && requested.ip !== before.addresses[0]) {
    throw new AppError(
      "invalid",
      `cannot move the node to ${requested.ip}: Pods cannot reach the API server at a loopback address`,
      {
        field: "address",
        remedy:
          "Use the address of a network interface. A single node keeps its address by itself while the machine is offline.",
      },
    );
  }
  const port = namesPort(text) ? requested.port : (splitHostPort(before.spec.k8sdAddress)?.port ?? defaultPort);
  const addresses = nodeIps(requested.ip, interfaces);
  const k8sdAddress = hostPort(requested.ip, port);
  const moved = { addresses, k8sdAddress, hostname: host.hostname };
  const { spec: old } = before;
  if (isDeepStrictEqual(moved, { addresses: old.addresses, k8sdAddress: old.k8sdAddress, hostname: old.hostname })) {
    return undefined;
  }
  return changeNode(before, { ...moved, home, datastore: movedDatastore({ ...old, ...moved }) });
}

/** Returns the node with another public address; "" removes it. */
export function withPublicAddress(node: LocalNode, text: string): LocalNode {
  return changeNode(node, { nodeConfig: { ...node.nodeConfig, publicAddress: readPublicAddress(text) } });
}

function namesPort(text: string): boolean {
  return /^(\[[^\]]*\]|[^:]*):\d+$/.test(text);
}

function movedDatastore(spec: NodeSpec): NodeSpec["datastore"] {
  const { datastore } = spec;
  if (datastore.engine !== "etcd") return datastore;
  const { state, peers } = datastore.initialCluster;
  return { ...datastore, initialCluster: { state, peers: { ...peers, [spec.name]: ownPeerUrl(spec, datastore) } } };
}

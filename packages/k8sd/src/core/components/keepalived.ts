import { createHash } from "node:crypto";
import { removeFile } from "@k8sd/lib/write-file.ts";
import type { Host } from "../host/host.ts";
import type { ServiceSpec } from "../host/services/service-manager.ts";
import { deleteVirtualIp, type Placement, placementLine, readPlacement, withPrefix } from "../host/virtual-ip.ts";
import type { NodeSpec } from "./component.ts";
import { componentService } from "./service.ts";

/** Not among `allComponents`: its settings follow the members, and a node is ready without it. */
export const virtualIpService = "k8s-virtual-ip";

/**
 * Contents of the health file. Each step costs 100 points of priority, and the last value keeps the node out of the election. An
 * unhealthy node stays in it, so that the address remains while no API server is healthy.
 */
export const health = { healthy: "0", unhealthy: "1", unproven: "3" } as const;

export interface Election extends Placement {
  readonly clusterId: string;
  /** Addresses of the other control planes in the same network. */
  readonly peers: readonly string[];
}

export function keepalivedService(node: NodeSpec, election: Election): ServiceSpec {
  const { config, pid, vrrpPid } = node.paths.keepalived;
  return componentService(node, {
    name: virtualIpService,
    description: "Virtual IP of the Kubernetes API",
    // So it stops before kube-apiserver, at a shutdown and in an upgrade.
    after: ["kube-apiserver"],
    first: true,
    stopTimeoutSeconds: 5,
    // The machine may run a keepalived of its own with the default files.
    args: { "--use-file": config, "--pid": pid, "--vrrp_pid": vrrpPid },
    files: [{ path: config, content: renderConfig(node, election), mode: 0o600 }],
  });
}

/**
 * All nodes have the same priority, so a node that returns does not take the address back. The script consumes k8sd's heartbeat, because
 * the health file is outdated without k8sd. A TTL of 255 rejects routed packets, such as those of Pods. A node without peers has to use
 * multicast, and takes the groups for experiments, which routers with the same ID ignore.
 */
function renderConfig({ paths: { keepalived } }: NodeSpec, election: Election): string {
  const { address, device, source, clusterId, peers } = election;
  const routerId = (createHash("sha256").update(`${clusterId} ${address}`).digest().readUInt32BE() % 255) + 1;
  const unicast = `
  unicast_src_ip ${source}
  unicast_ttl 255
  unicast_peer {
${peers.map((peer) => `    ${peer} min_ttl 255`).join("\n")}
  }`;
  return `${placementLine(election)}
global_defs {
  vrrp_version 3
  vrrp_mcast_group4 224.0.0.254
  vrrp_mcast_group6 ff02::114
  vrrp_higher_prio_send_advert true
  vrrp_garp_master_refresh 30
  max_auto_priority -1
  script_user root
  enable_script_security
  dynamic_interfaces
}
track_file health {
  file "${keepalived.health}"
  weight -100
  init_file ${health.unproven}
}
vrrp_script heartbeat {
  script "/bin/rm ${keepalived.heartbeat}"
  interval 2
  fall 8
  weight -50
}
vrrp_instance api {
  state BACKUP
  interface ${device}
  virtual_router_id ${routerId}
  priority 200
  advert_int 0.5${peers.length === 0 ? "" : unicast}
  virtual_ipaddress {
    ${withPrefix(address)}
  }
  track_file {
    health
  }
  track_script {
    heartbeat
  }
}
`;
}

/** Hands the virtual IP to another control plane, and removes keepalived's service and files. Idempotent. */
export async function removeKeepalived(
  host: Pick<Host, "paths" | "run" | "services">,
  signal: AbortSignal,
): Promise<void> {
  if (readPlacement(host.paths) === undefined) return;
  await host.services.stop(virtualIpService, signal);
  await deleteVirtualIp(host, signal);
  await host.services.remove(virtualIpService, signal);
  for (const path of Object.values(host.paths.keepalived)) await removeFile(path);
}

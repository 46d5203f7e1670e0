import type { NodeSpec } from "../../../../src/core/components/component.ts";
import { applyDefaults } from "../../../../src/core/config/defaults.ts";
import { emptyClusterConfig } from "../../../../src/core/config/types.ts";
import { createPaths } from "../../../../src/core/host/paths.ts";

export const paths = createPaths({ root: "/", snap: "/snap/k8s/current", snapCommon: "/var/snap/k8s/common" });

/** A control plane with one IPv4 address, the embedded datastore and default settings. */
export function aNode(over: Partial<NodeSpec> = {}): NodeSpec {
  return {
    name: "n1",
    hostname: "n1",
    role: "control-plane",
    addresses: ["10.0.0.1"],
    loopback: "127.0.0.1",
    k8sdAddress: "10.0.0.1:6400",
    paths,
    cgroups: "v2",
    network: {
      builtIn: true,
      podCidrs: ["10.1.0.0/16"],
      serviceCidrs: ["10.152.183.0/24"],
      nodePodCidrs: ["10.1.0.0/24"],
      kubeProxyEnabled: true,
    },
    securePort: 6443,
    authorizationMode: "Node,RBAC",
    datastore: { engine: "sqlite", endpoints: ["https://127.0.0.1:2379"], clientPort: 2379 },
    signing: { ca: true, clientCa: true },
    kubelet: { clusterDomain: "cluster.local", clusterDns: "10.152.183.10", cloudProvider: undefined, taints: [] },
    security: applyDefaults(emptyClusterConfig()).security,
    extraArgs: {},
    extraConfigFiles: {},
    extraContainerdConfig: {},
    pauseImage: "ghcr.io/canonical/k8s-snap/pause:3.10",
    machine: {
      systemd: true,
      appArmor: true,
      oomScoreAdjustable: true,
      conntrackWritable: true,
      size: { memoryBytes: 4 * 1024 ** 3, cpus: 2, tasks: 32_768 },
      mtus: {},
    },
    ...over,
  };
}

export function aWorker(over: Partial<NodeSpec> = {}): NodeSpec {
  return aNode({ role: "worker", signing: { ca: false, clientCa: false }, ...over });
}

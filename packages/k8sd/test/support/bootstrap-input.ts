import { hostname } from "node:os";
import type { BootstrapConfig } from "@k8sd/api-types";
import type { Host } from "../../src/core/host/host.ts";
import type { NetworkInUse } from "../../src/core/host/machine-network.ts";
import { createPaths, type Paths } from "../../src/core/host/paths.ts";
import type { LocalNode } from "../../src/core/node/record.ts";
import { type Preparation, prepareBootstrap } from "../../src/subsystems/membership/bootstrap/prepare.ts";

const interfaces: ReturnType<Host["interfaces"]> = [
  { name: "lo", addresses: [{ address: "127.0.0.1", family: 4, prefix: 8, internal: true }] },
  { name: "eth0", addresses: [{ address: "192.0.2.10", family: 4, prefix: 24, internal: false }] },
];

/** For a kube-apiserver that a test starts without the bootstrap, which writes the keys for Secrets. */
export const withoutEncryption: BootstrapConfig = {
  "extra-node-kube-apiserver-args": { "--encryption-provider-config": null },
};

/** The node of a `k8s bootstrap` with default settings on a host with one address. */
export function aBootstrapInput(options: { readonly kubernetes: boolean }): LocalNode {
  return aPreparation(options).input;
}

/** The same node with further settings, and their secrets. */
export function aPreparation(options: {
  readonly kubernetes: boolean;
  readonly config?: BootstrapConfig;
  readonly inUse?: readonly NetworkInUse[];
  /** Default: those of a real host. */
  readonly paths?: Paths;
}): Preparation {
  const { paths = createPaths({ root: "/", snap: "/snap/k8s/current", snapCommon: "/var/snap/k8s/common" }) } = options;
  // Planning uses only these parts of a host.
  const host = {
    paths,
    hostname: hostname(),
    cgroups: "hybrid",
    interfaces: () => interfaces,
  } as Partial<Host> as Host;
  const config = { "cluster-config": { network: { enabled: true, "kube-proxy-enabled": false } }, ...options.config };
  return prepareBootstrap(
    { name: "n1", address: "", config },
    {
      host,
      network: { inUse: options.inUse ?? [], nameServers: { usable: [], unusable: [], settings: [] } },
      machine: {
        systemd: true,
        appArmor: false,
        oomScoreAdjustable: false,
        conntrackWritable: false,
        size: { memoryBytes: 4 * 1024 ** 3, cpus: 2, tasks: 32_768 },
        mtus: {},
      },
      kubernetes: options.kubernetes,
      nodeId: "9c2d3a6e-8f14-8b5a-9d3e-0c1f2a3b4c5d",
      now: Date.now(),
    },
  );
}

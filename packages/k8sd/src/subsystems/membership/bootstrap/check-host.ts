import { splitHostPort } from "@k8sd/lib/address.ts";
import { isIpv6 } from "@k8sd/lib/ip.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import { enabledComponents } from "../../../core/components/all-components.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import { snapshotterOf } from "../../../core/components/containerd-config.ts";
import { proxyModeOf } from "../../../core/components/kube-proxy.ts";
import { portNeeds } from "../../../core/components/ports.ts";
import { isEncrypted } from "../../../core/config/encryption.ts";
import type { Conflict, Host, PortNeed } from "../../../core/host/host.ts";
import { checkNetwork, type Findings } from "../../../core/host/preflight-network.ts";
import { listenAddressOf } from "../../../core/ledger/member-addresses.ts";
import { foreignFiles } from "../../../core/node/create-files.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { meshPort } from "../../../core/peers/mesh-members.ts";
import type { SuppliedPki } from "../../../core/pki/supplied.ts";
import { findWireguardObstacle } from "../../network/routing/wireguard.ts";
import { virtualIpConflicts } from "../../virtual-ip/check-addresses.ts";
import { externalConflicts } from "./external.ts";
import { nodeFiles } from "./node-files.ts";

/** Space for programs, images and a log. */
const neededDiskBytes = 1024 ** 3;

interface NewNode {
  readonly input: LocalNode;
  readonly services: readonly string[];
  readonly secret: SuppliedPki;
}

type Machine = Pick<Host, "paths" | "preflight" | "run" | "interfaces">;

/** Finds reasons why this machine cannot run the node, or only with limits. Changes nothing. */
export async function checkHost(node: NewNode, host: Machine, signal: AbortSignal): Promise<Findings> {
  const [conflicts, network] = await Promise.all([
    findConflicts(node, host, signal),
    checkNetworkOf(node.input, host, signal),
  ]);
  return { conflicts: [...conflicts, ...network.conflicts], notes: network.notes };
}

async function checkNetworkOf({ spec, kubernetes }: LocalNode, host: Machine, signal: AbortSignal): Promise<Findings> {
  // A node with a root of its own leaves the machine's kernel alone.
  if (!kubernetes || host.paths.root !== "/") return { conflicts: [], notes: [] };
  const { firewall = "iptables", builtIn, kubeProxyEnabled, podCidrs } = spec.network;
  const families = podCidrs.map((cidr) => (isIpv6(cidr) ? 6 : 4));
  const proxyMode = kubeProxyEnabled ? proxyModeOf(spec) : undefined;
  return checkNetwork({ firewall, proxyMode, builtIn, families }, host, signal);
}

async function findConflicts(node: NewNode, host: Machine, signal: AbortSignal): Promise<readonly Conflict[]> {
  const { input, services: names } = node;
  const { spec } = input;
  const { paths } = host;
  const components = enabledComponents(spec).filter((component) => names.includes(component.name));
  const rendered = components.map((component) => component.render(spec));
  const programs = rendered.map(({ service }) => service.program);
  const needed = rendered.flatMap(({ directories }) => directories.map(({ path }) => path));
  const data = [paths.datastore, paths.etcd].filter((path) => needed.includes(path));
  const directories = [...needed, ...(input.kubernetes ? [paths.cniBin, spec.paths.kubeletRoot] : [])];
  const conflicts = await Promise.all([
    host.preflight.ports(portsOf(spec, names), signal),
    host.preflight.emptyDirectories([paths.pki, ...data], signal),
    input.kubernetes ? host.preflight.emptyDirectories([spec.paths.containerd.stateDir], signal) : [],
    input.kubernetes ? host.preflight.containers({ plugins: paths.cniBin, images: overlaysOf(spec) }, signal) : [],
    input.kubernetes && isEncrypted(input.config) ? encryptionConflicts(host, signal) : [],
    virtualIpConflicts(input, host, signal),
    host.preflight.programs([paths.runService, ...programs], signal),
    host.preflight.system({ freeDisk: [{ path: paths.snapCommon, bytes: neededDiskBytes }], directories }, signal),
    input.via === undefined ? externalConflicts(spec, node.secret, signal) : [],
    existing([...nodeFiles(input, components).map((file) => file.path), ...Object.values(paths.kubeconfig)]).then(
      foreignFiles,
    ),
  ]);
  return conflicts.flat();
}

async function encryptionConflicts(host: Pick<Host, "paths" | "run">, signal: AbortSignal): Promise<Conflict[]> {
  const reason = await findWireguardObstacle(host, signal);
  if (reason === undefined) return [];
  const message = `this machine cannot encrypt the packets of Pods: ${reason}`;
  return [{ field: "network.encryption", message, remedy: "Install what is missing." }];
}

/** Directory for overlays; undefined when the user chose another snapshotter. */
function overlaysOf({ extraContainerdConfig, paths }: NodeSpec): string | undefined {
  const chosen = snapshotterOf(extraContainerdConfig);
  return chosen === undefined || chosen === "overlayfs" ? paths.containerd.rootDir : undefined;
}

/** Ports of the node's services and of k8sd itself, for its API and the mesh. */
function portsOf(spec: NodeSpec, services: readonly string[]): readonly PortNeed[] {
  const listener = splitHostPort(listenAddressOf(spec));
  const own: PortNeed[] =
    listener === undefined
      ? []
      : [listener.port, meshPort(spec.k8sdAddress)].map((port) => ({
          port,
          ...(listener.host !== "" && { address: listener.host }),
          protocol: "tcp",
          service: "k8sd",
          field: "address",
        }));
  return [...portNeeds(spec, services), ...own];
}

export async function existing(paths: readonly string[]): Promise<readonly string[]> {
  const found = await Promise.all(paths.map(exists));
  return paths.filter((_path, index) => found[index]);
}

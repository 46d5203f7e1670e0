import { randomUUID } from "node:crypto";
import type { BootstrapConfig } from "@k8sd/api-types";
import { enabledComponents } from "../../../core/components/all-components.ts";
import { hasOwnEncryption } from "../../../core/components/encryption.ts";
import { clusterArguments } from "../../../core/config/arguments.ts";
import { choiceNotes, nodeIps, parseAddress } from "../../../core/config/choose-node-address.ts";
import { applyNewClusterDefaults } from "../../../core/config/defaults.ts";
import { withDnsAddress } from "../../../core/config/dns-address.ts";
import { rangeConflicts, withFreeRanges } from "../../../core/config/free-ranges.ts";
import { fromBootstrap } from "../../../core/config/from-bootstrap.ts";
import { nodeSubnet } from "../../../core/config/pod-ranges.ts";
import { throwProblems } from "../../../core/config/problems.ts";
import type { ClusterConfig, ResolvedClusterConfig } from "../../../core/config/types.ts";
import { validate } from "../../../core/config/validate.ts";
import { isPostgresUrl, withoutPassword } from "../../../core/datastore/external/postgres-url.ts";
import type { FirewallBackend } from "../../../core/host/firewall-backend.ts";
import type { MachineNetwork } from "../../../core/host/machine-network.ts";
import { forPods, missingNameServers } from "../../../core/host/name-servers.ts";
import { checkNodePki, separateSigner } from "../../../core/node/pki.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import {
  cidrTexts,
  describeNode,
  loopbackOf,
  newDatastore,
  nodeFacts,
  type PrepareDeps,
  suppliedPki,
} from "../../../core/node/spec.ts";
import type { SuppliedPki } from "../../../core/pki/supplied.ts";

export interface Preparation {
  readonly input: LocalNode;
  /** Certificates and keys that the user supplied. */
  readonly secret: SuppliedPki;
  /** What the user should know of the choices that k8sd made. */
  readonly notes: readonly string[];
}

/** Validates a request and computes the future node before anything changes. */
export function prepareBootstrap(
  order: { readonly name: string; readonly address: string; readonly config: BootstrapConfig },
  deps: PrepareDeps & {
    readonly network: MachineNetwork;
    readonly firewall?: FirewallBackend;
    /** The arguments that the user has put into the file of kube-apiserver. */
    readonly apiServerArgs?: Readonly<Record<string, string | undefined>>;
  },
): Preparation {
  const { host, network } = deps;
  const parsed = fromBootstrap(order.config);
  const interfaces = host.interfaces();
  const address = parseAddress(order.address, interfaces);
  const addresses = nodeIps(address.ip, interfaces);
  const free = withFreeRanges(parsed.cluster, address.ip, network.inUse);
  const config = withDnsAddress(applyNewClusterDefaults(free.config));
  validate(config, { nodeIps: addresses });
  const conflicts = rangeConflicts(
    config,
    network.inUse,
    (key) => `Choose another ${key}, or leave it out: k8sd then takes one that is free.`,
  );
  throwProblems(conflicts.problems, "invalid cidr configuration: ");
  const secret = { ...suppliedPki(order.config), ...databaseUrl(config) };
  const podCidrs = config.network.enabled ? cidrTexts(config.network["pod-cidr"]) : [];
  const { certificates: _files, ...nodeConfig } = parsed.node;
  const theirArgs = [
    deps.apiServerArgs,
    clusterArguments(config)["kube-apiserver"],
    nodeConfig.extraArgs["kube-apiserver"],
  ];
  if (deps.kubernetes && !theirArgs.some(hasOwnEncryption)) config.apiserver["encrypt-secrets"] = true;
  const input = describeNode(
    {
      nodeId: deps.nodeId,
      clusterId: randomUUID(),
      name: order.name,
      hostname: host.hostname,
      role: "control-plane",
      addresses,
      k8sdAddress: address.text,
      nodePodCidrs: podCidrs.map((cidr) => nodeSubnet(cidr, 0)),
      firewall: deps.firewall,
      datastore: newDatastore({ name: order.name, addresses, config }, loopbackOf(host)),
      signing: {
        ca: hasKey(config.certificates, "ca"),
        clientCa: hasKey(config.certificates, "client-ca"),
        ...separateSigner(secret),
      },
      config: withoutSecrets(config),
      nodeConfig,
      kubernetes: deps.kubernetes,
    },
    nodeFacts(deps),
  );
  checkNodePki(input, secret, new Date(deps.now));
  for (const component of enabledComponents(input.spec)) component.render(input.spec);
  const unresolved = missingNameServers(forPods(network.nameServers, podCidrs, config.dns["upstream-nameservers"]));
  const notes = [
    ...choiceNotes(order.address, address.ip, interfaces),
    ...free.notes,
    ...conflicts.notes,
    ...(unresolved === undefined ? [] : [unresolved]),
  ];
  return { input, secret, notes };
}

/** A CA that the user supplied without its key cannot sign. A CA that k8sd creates has its key. */
function hasKey(certificates: ClusterConfig["certificates"], name: "ca" | "client-ca"): boolean {
  const { [`${name}-crt` as const]: certificate = "", [`${name}-key` as const]: key = "" } = certificates;
  return certificate === "" || key !== "";
}

/** The configuration for the ledger. Keys and certificates are stored sealed elsewhere. */
function withoutSecrets(config: ResolvedClusterConfig): ClusterConfig {
  const {
    "external-ca-crt": _ca,
    "external-client-crt": _crt,
    "external-client-key": _key,
    "etcd-ca-crt": _etcdCa,
    "etcd-ca-key": _etcdKey,
    "etcd-apiserver-client-crt": _clientCrt,
    "etcd-apiserver-client-key": _clientKey,
    ...datastore
  } = config.datastore;
  const servers = datastore["external-servers"]?.map((server) =>
    isPostgresUrl(server) ? withoutPassword(server) : server,
  );
  return { ...config, certificates: {}, datastore: { ...datastore, ...(servers && { "external-servers": servers }) } };
}

function databaseUrl({ datastore }: ResolvedClusterConfig): SuppliedPki {
  const url = datastore["external-servers"]?.find(isPostgresUrl);
  return url === undefined ? {} : { "datastore-url": url };
}

export interface BootstrapOrder {
  /** Normalized hostname. */
  readonly name: string;
  /** The requested address, which may be empty or a CIDR. */
  readonly address: string;
  readonly config: BootstrapConfig;
  /** 0 means the maximum. */
  readonly timeoutMs: number;
}

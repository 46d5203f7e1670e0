import type { ReserveRequest, ReserveResponse } from "@k8sd/api-types";
import { hostPort, splitHostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { enabledComponents } from "../../../core/components/all-components.ts";
import type { DatastoreSpec } from "../../../core/components/component.ts";
import { encryptionArgument, hasOwnEncryption } from "../../../core/components/encryption.ts";
import { clusterArguments } from "../../../core/config/arguments.ts";
import { choiceNotes, nodeIps, parseAddress } from "../../../core/config/choose-node-address.ts";
import { rangeConflicts } from "../../../core/config/free-ranges.ts";
import { fromJoin, type NodePart } from "../../../core/config/from-bootstrap.ts";
import { throwProblems } from "../../../core/config/problems.ts";
import {
  type ClusterConfig,
  clusterConfig,
  type NodeConfig,
  type ResolvedClusterConfig,
} from "../../../core/config/types.ts";
import { parseControlPlaneJoinConfig, parseWorkerJoinConfig } from "../../../core/config/user-files.ts";
import { isPostgresUrl } from "../../../core/datastore/external/postgres-url.ts";
import type { FirewallBackend } from "../../../core/host/firewall-backend.ts";
import type { NetworkInUse } from "../../../core/host/machine-network.ts";
import { natAddresses } from "../../../core/ledger/behind-nat.ts";
import { type DecodedJoinToken, decodeJoinToken } from "../../../core/ledger/join-token.ts";
import { apiServersOf, k8sdTargetsOf } from "../../../core/ledger/member-addresses.ts";
import type { NodeContext } from "../../../core/node/context.ts";
import { peerUrl } from "../../../core/node/datastore-spec.ts";
import type { NodeKey } from "../../../core/node/key.ts";
import { checkNodePki, signingOf } from "../../../core/node/pki.ts";
import { describeNode, loopbackOf, nodeFacts, suppliedPki } from "../../../core/node/spec.ts";
import { certificateTable } from "../../../core/pki/certificate-table.ts";
import { createCsr } from "../../../core/pki/csr.ts";
import { generateKey, privateKeyPem } from "../../../core/pki/keys.ts";
import { noNames } from "../../../core/pki/name-encoding.ts";
import type { SuppliedPki } from "../../../core/pki/supplied.ts";
import { knownMembers } from "../known-member.ts";
import type { JoinInput, JoinSecret } from "./plan.ts";

export interface JoinOrder {
  /** Normalized hostname. */
  readonly name: string;
  /** The requested address, which may be empty or a CIDR. */
  readonly address: string;
  readonly token: string;
  /** A YAML or JSON document; "" for all defaults. */
  readonly config: string;
  /** 0 means the maximum. */
  readonly timeoutMs: number;
}

export interface JoinPrepareDeps extends Pick<NodeContext, "host" | "machine" | "kubernetes"> {
  readonly nodeKey: Pick<NodeKey, "id" | "meshPeer">;
}

/** Everything that is known before the request to the cluster. */
export interface JoinDraft {
  readonly token: DecodedJoinToken;
  readonly request: ReserveRequest;
  readonly node: NodeConfig;
  /** Certificates that the user supplied, and the keys of the requests. */
  readonly secret: SuppliedPki;
  /** What the user should know of the choices that k8sd made. */
  readonly notes: readonly string[];
}

/** @param preferred the address from which this machine reaches the cluster */
export function draftJoin(
  order: JoinOrder,
  versions: Readonly<Record<string, string>>,
  deps: JoinPrepareDeps,
  preferred?: string | undefined,
): JoinDraft {
  const token = decodeJoinToken(order.token);
  const config: NodePart =
    token.role === "worker" ? parseWorkerJoinConfig(order.config) : parseControlPlaneJoinConfig(order.config);
  const node = fromJoin(config);
  const isBehindNat = "behind-nat" in config && config["behind-nat"] === true;
  const interfaces = deps.host.interfaces();
  const address = parseAddress(order.address, interfaces, preferred);
  const addresses = [...nodeIps(address.ip, interfaces)];
  const own = new Set(interfaces.flatMap((nic) => nic.addresses.map((entry) => hostPort(entry.address, address.port))));
  const others = token.addresses.filter((other) => !own.has(other));
  if (others.length === 0) {
    const shared = token.addresses.map((own) => splitHostPort(own)?.host ?? own).join(", ");
    throw new AppError("invalid", `cannot join: the control plane has the address ${shared}, and so has this machine`, {
      field: "token",
      remedy:
        "Run 'k8s set-address ADDRESS' on the control plane with an address that no other machine has, and join with a new token.",
    });
  }
  const supplied = suppliedPki(config);
  const { requests, keys } =
    token.role === "worker" ? workerRequests(deps.nodeKey.id, order.name, supplied) : { requests: {}, keys: {} };
  return {
    token: { ...token, addresses: others },
    node,
    notes: isBehindNat ? [] : choiceNotes(order.address, address.ip, interfaces),
    secret: { ...supplied, ...keys },
    request: {
      secret: token.secret,
      name: order.name,
      role: token.role,
      addresses,
      "k8sd-address": address.text,
      ...(node.publicAddress === undefined ? {} : { "public-address": node.publicAddress }),
      ...(isBehindNat && { "behind-nat": true }),
      "mesh-peer": deps.nodeKey.meshPeer,
      versions: { ...versions },
      requests,
    },
  };
}

/** Creates a certificate signing request for each worker certificate that the user did not supply. */
function workerRequests(nodeId: string, nodeName: string, supplied: SuppliedPki) {
  const requests: Record<string, string> = {};
  const keys: Record<string, string> = {};
  const place = { addresses: [], serviceIps: [], clusterDomain: "", extraSans: [] };
  const identity = { id: nodeId, nodeName, hostName: nodeName, ...place };
  for (const row of certificateTable) {
    if (!row.roles.includes("worker") || row.issuer === "self" || supplied[`${row.name}-crt`]) continue;
    const key = generateKey();
    requests[row.name] = createCsr(row.subject(identity), noNames, key);
    keys[`${row.name}-key`] = privateKeyPem(key);
  }
  return { requests, keys };
}

/**
 * Throws when this machine needs addresses in the cluster's ranges.
 * @returns notes about smaller conflicts
 */
export function refuseRanges(
  config: Pick<ClusterConfig, "network">,
  inUse: readonly NetworkInUse[],
): readonly string[] {
  const remedy = "Give this machine another route or name server: the ranges of a cluster cannot change.";
  const { problems, notes } = rangeConflicts(config, inUse, () => remedy);
  throwProblems(problems, "cannot join: ");
  return notes;
}

/** With keys of its own, the node could not read the cluster's Secrets, nor the others those that it writes. */
export function refuseOwnEncryption(config: ClusterConfig, { extraArgs }: Pick<NodeConfig, "extraArgs">): void {
  const isManaged =
    config.apiserver["encrypt-secrets"] && !hasOwnEncryption(clusterArguments(config)["kube-apiserver"]);
  if (!isManaged || !hasOwnEncryption(extraArgs["kube-apiserver"])) return;
  throw new AppError("invalid", `cannot join with ${encryptionArgument}: k8sd encrypts the Secrets of this cluster`, {
    field: "extra-node-kube-apiserver-args",
    remedy: "Remove the argument; the node gets the cluster's keys.",
  });
}

/** Computes the future node from the cluster's answer. */
export function prepareJoin(
  draft: JoinDraft,
  answer: ReserveResponse,
  deps: JoinPrepareDeps & {
    readonly now: number;
    readonly askedAt: number;
    readonly inUse: readonly NetworkInUse[];
    readonly firewall: FirewallBackend;
  },
): { readonly input: JoinInput; readonly secret: JoinSecret; readonly notes: readonly string[] } {
  const { request, token, node } = draft;
  // The stored configuration has all defaults.
  const config = clusterConfig.parse(answer.config) as ResolvedClusterConfig;
  const rangeNotes = refuseRanges(config, deps.inUse);
  if (request.role === "control-plane") refuseOwnEncryption(config, node);
  const skewMs = skewOf(answer.now, deps.askedAt, deps.now);
  const pki: SuppliedPki = { ...answer.pki, ...draft.secret };
  const [address = ""] = request.addresses;
  const loopback = loopbackOf(deps.host);
  const controlPlanes = knownMembers(answer.members).filter(
    ({ role, state, id }) => role === "control-plane" && state === "active" && id !== answer.id,
  );
  const known = k8sdTargetsOf(controlPlanes);
  const { fallbacks: apiServerFallbacks } = apiServersOf(config, controlPlanes);
  const { certificates: _files, ...nodeConfig } = node;
  const record: Omit<JoinInput, "spec"> = {
    nodeId: answer.id,
    clusterId: answer.cluster.id,
    epoch: answer.cluster.epoch,
    incarnation: answer.incarnation,
    ...(answer.cluster.recovery === undefined ? {} : { recovery: answer.cluster.recovery }),
    name: request.name,
    hostname: deps.host.hostname,
    role: request.role,
    addresses: request.addresses,
    k8sdAddress: request["k8sd-address"],
    ...(request["behind-nat"] && natAddresses(answer["pod-cidrs"], request["k8sd-address"])),
    nodePodCidrs: answer["pod-cidrs"],
    firewall: deps.firewall,
    datastore: joinedDatastore(request, answer, config, pki, loopback),
    signing: request.role === "worker" ? { ca: false, clientCa: false } : signingOf(pki),
    config,
    nodeConfig,
    kubernetes: deps.kubernetes,
    skewMs,
    via: {
      fingerprint: token.fingerprint,
      ...known,
      addresses: [...new Set([...known.addresses, ...token.addresses])],
      apiServers: answer["api-servers"].filter((server) => splitHostPort(server)?.host !== address),
      ...(apiServerFallbacks && { apiServerFallbacks }),
    },
  };
  const input: JoinInput = describeNode(record, nodeFacts(deps));
  checkNodePki(input, pki, new Date(deps.now));
  for (const component of enabledComponents(input.spec)) component.render(input.spec);
  const sealKey = answer["seal-key"];
  return {
    input,
    secret: { pki, ...(sealKey === undefined ? {} : { sealKey }) },
    notes: [...draft.notes, ...rangeNotes],
  };
}

function joinedDatastore(
  request: ReserveRequest,
  answer: ReserveResponse,
  config: ResolvedClusterConfig,
  pki: SuppliedPki,
  loopback: string,
): DatastoreSpec {
  // Workers do not use the datastore.
  if (request.role === "worker") return { engine: "external", endpoints: [], ca: false, clientCertificate: false };
  const { type, "etcd-port": clientPort, "etcd-peer-port": peerPort } = config.datastore;
  const [server = ""] = config.datastore["external-servers"] ?? [];
  if (type === "external" && isPostgresUrl(server)) {
    return { engine: "postgres", endpoints: [`https://${hostPort(loopback, clientPort)}`], clientPort, server };
  }
  if (type === "external") {
    return {
      engine: "external",
      endpoints: config.datastore["external-servers"] ?? [],
      ca: Boolean(pki["datastore-ca-crt"]),
      clientCertificate: Boolean(pki["datastore-client-crt"]),
    };
  }
  // Replaced by the current members at etcd's first start.
  const peers = answer.members
    .filter(({ role, state }) => role === "control-plane" && state === "active")
    .map(({ name, addresses: [peer = ""] }) => [name, peerUrl(peer, peerPort)]);
  const [own = ""] = request.addresses;
  return {
    engine: "etcd",
    endpoints: [`https://${hostPort(loopback, clientPort)}`],
    clientPort,
    peerPort,
    initialCluster: {
      state: "existing",
      peers: { ...Object.fromEntries(peers), [request.name]: peerUrl(own, peerPort) },
    },
  };
}

/** Kubernetes refuses the tokens of Pods when the clocks of nodes differ by more. */
const toleratedSkewMs = 300_000;

/** The clock difference that is certain. Throws when it is too large for a cluster. */
export function skewOf(theirs: number, askedAt: number, answeredAt: number): number {
  // The cluster read its clock between the request and the answer, which may be a minute apart after retries.
  const skewMs = Math.round(Math.max(theirs - answeredAt, 0) + Math.min(theirs - askedAt, 0));
  if (Math.abs(skewMs) <= toleratedSkewMs) return skewMs;
  const seconds = Math.round(Math.abs(skewMs) / 1000);
  throw new AppError(
    "conflict",
    `cannot join: the clock of this node is ${seconds} s ${skewMs > 0 ? "behind" : "ahead of"} the cluster's, so tokens of Pods would not be valid`,
    { remedy: "Set the clock, for example with an NTP service, and join again." },
  );
}

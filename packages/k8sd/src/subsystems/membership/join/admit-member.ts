import { readFile } from "node:fs/promises";
import type {
  AdvanceRequest,
  CheckPortsRequest,
  CheckPortsResponse,
  ClusterMember,
  ListMembersResponse,
  MembershipResponse,
  PrepareRequest,
  PrepareResponse,
  ReserveRequest,
  ReserveResponse,
} from "@k8sd/api-types";
import { hostPort, splitHostPort } from "@k8sd/lib/address.ts";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { isIp, normalizeIp } from "@k8sd/lib/ip.ts";
import { defined } from "../../../core/config/defaults.ts";
import { readPublicAddress } from "../../../core/config/public-address.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import type { Host } from "../../../core/host/host.ts";
import type { Paths } from "../../../core/host/paths.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { nodes } from "../../../core/kube/resources.ts";
import { isBehindNat, relaysOf } from "../../../core/ledger/behind-nat.ts";
import { createLedger, type Ledger } from "../../../core/ledger/ledger.ts";
import { apiServersOf } from "../../../core/ledger/member-addresses.ts";
import { podCidrsOf } from "../../../core/ledger/member-facts.ts";
import type { Claim, ClusterRecord, MemberRecord } from "../../../core/ledger/records.ts";
import type { ContactOf } from "../../../core/mesh/contact.ts";
import type { NodeContext } from "../../../core/node/context.ts";
import { nodeIdOf } from "../../../core/node/key.ts";
import type { Self } from "../../../core/node/record.ts";
import type { Audit } from "../../../core/node-db/audit.ts";
import { refuseTakenPeer } from "../../../core/peers/mesh-members.ts";
import { findClosedPorts, neededPorts, withOpenPorts } from "../../../core/peers/needed-ports.ts";
import { withoutOutdated } from "../../../core/pki/without-outdated.ts";
import { presentOf, readClusterSecrets } from "../../../core/secrets/cluster-secrets.ts";
import { openAccess } from "../../../core/secrets/datastore-access.ts";
import { refuseForeignClaim } from "../../certificates/claimed-names.ts";
import { readServedNames } from "../../certificates/publish-served-names.ts";
import { workerPki } from "../../certificates/worker-pki.ts";
import type { Migration } from "../../datastore/migrate/migrate.ts";
import type { TokenService } from "../tokens/token-service.ts";
import { refuseNat } from "./behind-nat.ts";
import { refuseOddName, refuseSharedAddress, refuseTakenAddress } from "./refuse-taken-addresses.ts";
import { refuseVersions } from "./version-check.ts";

export interface MembersDeps extends Pick<NodeContext, "now" | "seal" | "connections"> {
  readonly paths: Paths;
  readonly host: Pick<Host, "interfaces" | "run" | "paths">;
  readonly tokens: Pick<TokenService, "admission" | "check">;
  /** Undefined in a cluster without Kubernetes. */
  readonly kube: () => Promise<KubeClient> | undefined;
  readonly audit: Pick<Audit, "record">;
  readonly migration: Pick<Migration, "prepareForSecondControlPlane" | "underWay">;
  readonly contact: ContactOf;
  readonly self: () => Self;
}

export interface Caller {
  readonly source: string;
  readonly key?: string;
  /** DNS names in the caller's certificate, which the caller chose itself. */
  readonly names?: readonly string[];
}

const releaseMs = 10_000;

/** The cluster's side of a join: records new members and sends them certificates and configuration. */
export function createMembers(deps: MembersDeps) {
  const { tokens, now } = deps;
  const ledgerOf = async (): Promise<Ledger> => createLedger(await deps.connections().datastore());

  async function list(signal: AbortSignal): Promise<ListMembersResponse> {
    const ledger = await ledgerOf();
    const [cluster, config, members] = await Promise.all([
      ledger.cluster(signal),
      ledger.storedConfig(signal),
      ledger.members(signal),
    ]);
    const known = config && {
      "cluster-config": { epoch: cluster?.epoch ?? 1, revision: config.revision, config: config.value },
    };
    return { ...listed(config?.value, members), ...known };
  }

  /** Rejects the node before anything is recorded, so that its token can be used later. */
  function refuseEngine(claim: Claim, config: ClusterConfig): void {
    if (claim.role === "worker") return;
    const text = `cannot join as ${claim.name}: the cluster`;
    const remedy = "Try again when 'k8s datastore status' shows etcd.";
    if (deps.migration.underWay() !== undefined) {
      throw new AppError("unavailable", `${text} is moving to another datastore`, { remedy });
    }
    if (!onSqlite(config)) return;
    throw new AppError("conflict", `${text} uses sqlite, which supports only one control plane`, { remedy });
  }

  /** Checks the claims that every request has to fulfil, also a repeated one. */
  async function refuseClaim(claim: Claim, config: ClusterConfig, signal: AbortSignal): Promise<void> {
    const datastore = await deps.connections().datastore();
    const members = await createLedger(datastore).members(signal);
    refuseTakenPeer({ id: claim.nodeId, meshPeer: claim.meshPeer }, members);
    refuseSharedAddress(claim, deps.host.interfaces());
    refuseTakenAddress(claim, members, deps.contact);
    const served = await readServedNames(deps.paths, datastore, members, signal);
    await refuseForeignClaim(
      { ...claim, id: claim.nodeId },
      { config, members, served, contact: deps.contact },
      signal,
    );
  }

  /** Moves the cluster to etcd for its second control plane. */
  async function prepare(request: PrepareRequest, caller: Caller, signal: AbortSignal): Promise<PrepareResponse> {
    const claim = claimOf(request, caller);
    const ledger = await ledgerOf();
    const config = await ledger.config(signal);
    const known = await tokens.check(claim.secret, claim, signal);
    // The reservation reports the reason when the token is invalid.
    if (known === undefined || config === undefined || claim.role === "worker") return { ready: true, events: [] };
    const underWay = deps.migration.underWay();
    if (underWay !== undefined) return { ready: false, events: [...underWay] };
    refuseSharedAddress(claim, deps.host.interfaces());
    refuseTakenAddress(claim, await ledger.members(signal), deps.contact);
    await refuseVersions(claim, config, { ledger, kube: deps.kube }, signal);
    return deps.migration.prepareForSecondControlPlane({ attempt: request.attempt, needed: onSqlite(config) });
  }

  /** The node that asks for its ports: a member, or one that has a valid token. */
  async function asking(
    { join }: CheckPortsRequest,
    caller: Caller,
    members: readonly MemberRecord[],
    signal: AbortSignal,
  ): Promise<MemberRecord | Claim | undefined> {
    const key = keyOf(caller);
    const member = members.find(({ id, publicKeyFingerprint }) => id === nodeIdOf(key) && publicKeyFingerprint === key);
    if (member?.state === "active") return member;
    if (join === undefined) return undefined;
    const claim = claimOf(join, caller);
    return (await tokens.check(claim.secret, claim, signal)) && claim;
  }

  async function checkPorts(
    request: CheckPortsRequest,
    caller: Caller,
    signal: AbortSignal,
  ): Promise<CheckPortsResponse> {
    const ledger = await ledgerOf();
    const [members, config] = await Promise.all([ledger.members(signal), ledger.config(signal)]);
    const node = await asking(request, caller, members, signal);
    const self = deps.self();
    const from = self.node.spec.name;
    if (node === undefined || config === undefined) return { from, closed: [], needed: [] };
    const cluster = { config, kubernetes: self.node.kubernetes };
    const isBehind =
      "nodeId" in node ? node.behindNat === true : isBehindNat({ ...node, podCidrs: podCidrsOf(config, node) });
    // Others may be switched off, which looks the same as a firewall.
    const reachable = (isBehind ? relaysOf(members) : members).filter(
      ({ id, role, state }) =>
        role === "control-plane" && state === "active" && (id === self.id || deps.contact(id) === "answers"),
    );
    const [closed, needed] = await Promise.all([
      findClosedPorts(isBehind ? [] : neededPorts("control-plane", node, cluster), signal),
      withOpenPorts(
        reachable.flatMap((member) => neededPorts(node.role, member, cluster)),
        signal,
      ),
    ]);
    return {
      from,
      source: normalizeIp(caller.source),
      closed: [...closed],
      needed: [...needed],
      network: pick(config.network),
    };
  }

  async function reserve(request: ReserveRequest, caller: Caller, signal: AbortSignal): Promise<ReserveResponse> {
    const claim = claimOf(request, caller);
    const ledger = await ledgerOf();
    const [cluster, config] = await Promise.all([ledger.cluster(signal), ledger.config(signal)]);
    if (cluster === undefined || config === undefined) {
      throw new AppError("unavailable", "cannot accept a node: the cluster is not recorded yet");
    }
    // Checks the secret first, so that a caller without a token learns nothing about the cluster.
    const known = await tokens.check(claim.secret, claim, signal);
    try {
      await refuseClaim(claim, config, signal);
      // A node that has already reserved asks with a used or expired token.
      if (known !== undefined) {
        refuseEngine(claim, config);
        await refuseNat(claim, { config, members: await ledger.members(signal) }, deps, signal);
        await refuseVersions(claim, config, { ledger, kube: deps.kube }, signal);
      }
    } catch (error) {
      const details = { name: claim.name, source: claim.source };
      const outcome = errorText(error);
      deps.audit.record({ actor: `node ${claim.nodeId}`, action: "join-token.reserve", outcome, details });
      throw error;
    }
    const { member, heldUntil } = await tokens.admission.reserve(claim, signal);
    try {
      return await answerFor(claim, member, request.requests, { cluster, config }, signal);
    } catch (error) {
      // The node gets no answer, so its reservation is released, unless it has asked another control plane in the meantime.
      if (heldUntil !== undefined && member.state === "reserved") {
        // With a signal of its own, because the caller may have disconnected.
        await tokens.admission.release(member.id, AbortSignal.timeout(releaseMs), heldUntil);
      }
      throw error;
    }
  }

  async function answerFor(
    claim: Claim,
    member: MemberRecord,
    requests: ReserveRequest["requests"],
    { cluster, config }: { readonly cluster: ClusterRecord; readonly config: ClusterConfig },
    signal: AbortSignal,
  ): Promise<ReserveResponse> {
    const ledger = await ledgerOf();
    const seal = await deps.seal();
    // This node may not have taken up the latest certificates yet.
    const all = { ...(await readClusterSecrets(deps.paths, seal)), ...openAccess(config, seal) };
    const isWorker = claim.role === "worker";
    const placed = { ...claim, addresses: member.addresses };
    return {
      id: member.id,
      cluster: {
        id: cluster.id,
        epoch: cluster.epoch,
        ...(cluster.recovery === undefined ? {} : { recovery: cluster.recovery }),
      },
      incarnation: member.incarnation,
      config,
      "pod-cidrs": [...podCidrsOf(config, member)],
      ...listed(config, await ledger.members(signal)),
      pki: presentOf(
        isWorker ? workerPki(all, placed, requests, config, now()) : withoutOutdated(all, new Date(now())),
      ),
      ...(isWorker ? {} : { "seal-key": (await readFile(deps.paths.sealKey)).toString("base64") }),
      now: now(),
    };
  }

  /** Removes a node whose join was undone after it became a member. */
  async function removeUndone(ledger: Ledger, member: MemberRecord, signal: AbortSignal): Promise<void> {
    await ledger.leave(member.id, now(), signal);
    const kube = await deps.kube();
    await kube?.delete(nodes, { name: member.name }, { signal });
    await ledger.remove(member.id, now(), signal);
  }

  async function advance(
    { action, force = false }: AdvanceRequest,
    caller: Caller,
    signal: AbortSignal,
  ): Promise<void> {
    const key = keyOf(caller);
    const id = nodeIdOf(key);
    const ledger = await ledgerOf();
    const member = await ledger.member(id, signal);
    if (member === undefined || member.publicKeyFingerprint !== key) {
      // Without a reservation there is nothing to release.
      if ((action === "release" || action === "leave") && member === undefined) return;
      throw new AppError("forbidden", "cannot continue the join: this node has no reservation", {
        remedy: "Start again with 'k8s join-cluster'.",
      });
    }
    const auditLeave = (): void => {
      const details = { name: member.name, source: caller.source };
      if (member.state === "active")
        deps.audit.record({ actor: `node ${id}`, action: "member.leave", outcome: "ok", details });
    };
    switch (action) {
      case "begin":
      case "renew":
      case "commit":
        await tokens.admission[action](id, signal);
        return;
      case "leave":
        // Any control plane may finish the removal at once.
        await ledger.leave(id, now(), signal, { force: force && member.role === "worker", until: now() });
        return auditLeave();
      case "release":
        if (member.state === "active" || member.state === "leaving")
          return removeUndone(ledger, member, signal).then(auditLeave);
        // kubelet may have registered the Node already.
        if (member.state === "joining") await (await deps.kube())?.delete(nodes, { name: member.name }, { signal });
        return tokens.admission.release(id, signal);
    }
  }

  async function membership(caller: Caller, signal: AbortSignal): Promise<MembershipResponse> {
    const key = keyOf(caller);
    const ledger = await ledgerOf();
    // Sequential, so that a state from before a recovery is never reported with the new epoch.
    const cluster = await ledger.cluster(signal);
    const member = await ledger.member(nodeIdOf(key), signal);
    if (cluster === undefined) {
      throw new AppError("unavailable", "cannot identify the calling node: the cluster is not recorded yet");
    }
    const { epoch, recovery } = cluster;
    const copy = { epoch, ...(recovery === undefined ? {} : { recovery: recovery.id }) };
    if (member?.publicKeyFingerprint !== key) return { state: "unknown", incarnation: 0, ...copy };
    return { state: member.state, incarnation: member.incarnation, ...copy };
  }

  return { list, prepare, checkPorts, reserve, advance, membership };
}

function pick({ enabled, "pod-cidr": pods, "service-cidr": services }: ClusterConfig["network"]) {
  return defined({ enabled, "pod-cidr": pods, "service-cidr": services });
}

const onSqlite = (config: ClusterConfig): boolean => (config.datastore.type ?? "sqlite") === "sqlite";

function keyOf({ key }: Caller): string {
  if (key !== undefined) return key;
  throw new AppError("unauthorized", "cannot identify the calling node: it has no certificate");
}

function claimOf(request: ReserveRequest, caller: Caller): Claim {
  const publicKeyFingerprint = keyOf(caller);
  const { secret, name, role, addresses, versions, "k8sd-address": k8sdAddress, "mesh-peer": meshPeer } = request;
  const target = splitHostPort(k8sdAddress);
  const valid = target !== undefined && [...addresses, target.host].every(isIp);
  if (!valid) throw new AppError("invalid", "cannot accept a node: its addresses are not IP addresses");
  refuseOddName({ name });
  if (request["behind-nat"] && (role !== "worker" || request["public-address"])) {
    const message = `cannot accept ${name} behind NAT: only workers without a public address can be`;
    throw new AppError("invalid", message, { field: "behind-nat", remedy: "Join without --behind-nat." });
  }
  const nodeId = nodeIdOf(publicKeyFingerprint);
  return {
    secret,
    nodeId,
    name,
    role,
    publicKeyFingerprint,
    addresses: addresses.map(normalizeIp),
    k8sdAddress,
    publicAddress: readPublicAddress(request["public-address"] ?? ""),
    versions,
    source: caller.source,
    ...(request["behind-nat"] && { behindNat: true, addresses: [], k8sdAddress: hostPort("", target.port) }),
    ...(meshPeer === undefined ? {} : { meshPeer }),
    ...(caller.names === undefined ? {} : { otherNames: caller.names }),
  };
}

function listed(config: ClusterConfig | undefined, members: readonly MemberRecord[]): ListMembersResponse {
  const present = members.filter(({ state }) => state !== "removed");
  return {
    ...(config === undefined ? {} : { "datastore-type": config.datastore.type ?? "sqlite" }),
    members: present.map(
      (member): ClusterMember => ({
        id: member.id,
        name: member.name,
        addresses: [...member.addresses],
        "k8sd-address": member.k8sdAddress,
        ...(member.publicAddress === undefined ? {} : { "public-address": member.publicAddress }),
        role: member.role,
        state: member.state,
        "pod-cidrs": config === undefined ? [] : [...podCidrsOf(config, member)],
        key: member.publicKeyFingerprint,
        ...(member.meshPeer === undefined ? {} : { "mesh-peer": member.meshPeer }),
        "changed-at": member.changedAt,
      }),
    ),
    "api-servers": [...apiServersOf(config, present).addresses],
  };
}

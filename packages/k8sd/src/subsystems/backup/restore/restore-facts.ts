import type { RestorePlan } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { enabledComponents } from "../../../core/components/all-components.ts";
import type { DatastoreSpec, MachineFacts, NodeSpec } from "../../../core/components/component.ts";
import { nodeIps, parseAddress } from "../../../core/config/choose-node-address.ts";
import { fromJoin } from "../../../core/config/from-bootstrap.ts";
import { type ClusterConfig, clusterConfig, type ResolvedClusterConfig } from "../../../core/config/types.ts";
import { validate } from "../../../core/config/validate.ts";
import { revisionLeap } from "../../../core/datastore/etcd/restore.ts";
import type { FirewallBackend } from "../../../core/host/firewall-backend.ts";
import type { Host } from "../../../core/host/host.ts";
import type { Paths } from "../../../core/host/paths.ts";
import { podCidrsOf } from "../../../core/ledger/member-facts.ts";
import { lowestFree, podSubnetCount } from "../../../core/ledger/pod-subnets.ts";
import {
  type ClusterRecord,
  clusterKey,
  configKey,
  membersPrefix,
  type RecoveryRecord,
  type StoredMember,
} from "../../../core/ledger/records.ts";
import { checkNodePki, signingOf } from "../../../core/node/pki.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { describeNode, loopbackOf, newDatastore, nodeFacts } from "../../../core/node/spec.ts";
import { apiPairsOf } from "../../../core/pki/api-certificate.ts";
import type { SuppliedPki } from "../../../core/pki/supplied.ts";
import { withoutOutdated } from "../../../core/pki/without-outdated.ts";
import type { ManagedEngine } from "../../datastore/migrate/plan.ts";
import { backupDirectory } from "../../recovery/survey.ts";
import type { SnapshotContent } from "../format/inspect.ts";
import { type ClusterSecrets, decodeClusterSecrets } from "../secrets.ts";
import type { RemovedNodes } from "./copy-revocations.ts";
import { restoreOutcomeOf } from "./restore-ledger.ts";

/** The cluster in a snapshot. */
export interface SavedCluster {
  readonly content: SnapshotContent;
  readonly cluster: ClusterRecord;
  readonly config: ClusterConfig;
  readonly members: readonly StoredMember[];
  readonly secrets: ClusterSecrets;
}

export function readSavedCluster(content: SnapshotContent): SavedCluster {
  const { values } = content;
  const read = (key: string): unknown => {
    const text = values.get(key);
    if (text !== undefined) return JSON.parse(text);
    throw new AppError("invalid", `cannot restore the snapshot: it has no ${key}`, { remedy: "Use another snapshot." });
  };
  const members = [...values].flatMap(([key, text]) =>
    key.startsWith(membersPrefix) ? [JSON.parse(text) as StoredMember] : [],
  );
  return {
    content,
    cluster: read(clusterKey) as ClusterRecord,
    config: clusterConfig.parse(read(configKey)),
    members,
    secrets: decodeClusterSecrets(content.secrets),
  };
}

/** Describes the restore to the administrator before anything changes. */
export function describeRestore(
  saved: SavedCluster,
  to: {
    readonly mode: RestorePlan["mode"];
    readonly node: { readonly id: string; readonly name: string };
    readonly engine: ManagedEngine;
    readonly epoch: number;
    readonly removed?: RemovedNodes;
    readonly backup?: string;
    readonly refusal?: NonNullable<RestorePlan["refusal"]>;
  },
): RestorePlan {
  const { header, totals } = saved.content;
  const named = (outcome: string): string[] =>
    saved.members
      .flatMap((member) => (restoreOutcomeOf(member, to.node, to.removed) === outcome ? [member.name] : []))
      .sort();
  const since = named("removed-since");
  return {
    mode: to.mode,
    node: to.node.name,
    engine: to.engine,
    epoch: to.epoch,
    created: new Date(header.createdAt).toISOString(),
    cluster: header.cluster.id,
    from: { node: header.node, engine: header.engine, revision: header.revision, epoch: header.cluster.epoch },
    keys: totals.keys,
    kept: named("kept"),
    removed: named("removed"),
    ...(since.length === 0 ? {} : { "removed-since": since }),
    ...(to.backup === undefined ? {} : { backup: to.backup }),
    ...(to.refusal === undefined ? {} : { refusal: to.refusal }),
  };
}

/**
 * More writes per second than any cluster makes, so that a revision computed from the clock is above all earlier
 * revisions.
 */
const revisionsPerSecond = 1_000_000;

/**
 * First revision of a restored datastore, above all revisions that clients may know. They may know revisions from after
 * the snapshot, or from an earlier restore of the same snapshot, which a new machine does not know.
 * @param current revision of the replaced datastore; 0 when unknown
 */
export function restoredRevision(saved: number, current: number, nowMs: number): number {
  return Math.max(Math.max(saved, current) + revisionLeap, Math.floor(nowMs / 1000) * revisionsPerSecond);
}

/**
 * The epoch on a new machine, above all epochs that may have begun since the snapshot, at most one per minute.
 * Remaining members do not follow an earlier epoch.
 */
export function restoredEpoch(saved: number, createdAt: number, nowMs: number): number {
  return saved + 1 + Math.max(0, Math.floor((nowMs - createdAt) / 60_000));
}

/** The node's own Pod range, that of the node whose name it takes, or a free one. */
export function podSubnetIndexOf(saved: SavedCluster, self: { readonly id: string; readonly name: string }): number {
  const used = saved.members.filter((member) => ["kept", "removed"].includes(restoreOutcomeOf(member, self)));
  const own = saved.members.find(({ id }) => id === self.id) ?? saved.members.find(({ name }) => name === self.name);
  const taken = used.flatMap(({ podSubnetIndex }) => (podSubnetIndex === undefined ? [] : [podSubnetIndex]));
  if (own?.podSubnetIndex !== undefined && !taken.includes(own.podSubnetIndex)) return own.podSubnetIndex;
  const free = lowestFree(taken, podSubnetCount(saved.config));
  if (free !== undefined) return free;
  throw new AppError("conflict", "cannot restore the snapshot: its Pod CIDR has no free range for this node", {
    remedy: "Use the name of a control plane that the snapshot has.",
  });
}

export interface NewNode {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly engine: ManagedEngine;
  readonly epoch: number;
  readonly recovery: RecoveryRecord;
  readonly podSubnetIndex: number;
  readonly kubernetes: boolean;
  readonly firewall: FirewallBackend;
  /** Milliseconds since the Unix epoch. */
  readonly now: number;
}

/** Prepares a machine that is not a member of a cluster as a control plane. */
export function prepareRebuild(
  saved: SavedCluster,
  order: NewNode,
  deps: { readonly host: Host; readonly machine: MachineFacts },
): { readonly input: LocalNode; readonly pki: SuppliedPki } {
  const worker = saved.members.find((member) => member.name === order.name && member.role === "worker");
  if (worker !== undefined && restoreOutcomeOf(worker, { id: order.id, name: "" }) === "kept") {
    throw new AppError("conflict", `cannot restore the snapshot: ${order.name} is the name of one of its workers`, {
      field: "--name",
      remedy: "Choose another name with --name.",
    });
  }
  const interfaces = deps.host.interfaces();
  const address = parseAddress(order.address, interfaces);
  const addresses = nodeIps(address.ip, interfaces);
  const config: ClusterConfig = { ...saved.config, datastore: { ...saved.config.datastore, type: order.engine } };
  validate(config, { nodeIps: addresses });
  const now = new Date(order.now);
  const pki = withoutOutdated(managedPki(saved.secrets.pki), now);
  // The stored configuration has all defaults.
  const parts = { name: order.name, addresses, config: config as ResolvedClusterConfig };
  // A public address moves with the name, so workers in other networks find the new machine.
  const former = saved.members.find(
    ({ name, role, state }) => name === order.name && role === "control-plane" && state === "active",
  );
  const { certificates: _files, ...nodeConfig } = fromJoin({ "public-address": former?.publicAddress ?? "" });
  const input = describeNode(
    {
      ...parts,
      nodeId: order.id,
      clusterId: saved.cluster.id,
      epoch: order.epoch,
      recovery: order.recovery,
      hostname: deps.host.hostname,
      role: "control-plane",
      k8sdAddress: address.text,
      nodePodCidrs: podCidrsOf(config, order),
      firewall: order.firewall,
      datastore: existingCluster(newDatastore(parts, loopbackOf(deps.host))),
      signing: signingOf(pki),
      nodeConfig,
      kubernetes: order.kubernetes,
    },
    nodeFacts(deps),
  );
  checkNodePki(input, pki, now);
  for (const component of enabledComponents(input.spec)) component.render(input.spec);
  return { input, pki };
}

/** If the node loses its data, its etcd must not start a new cluster. */
function existingCluster(datastore: DatastoreSpec): DatastoreSpec {
  if (datastore.engine !== "etcd") return datastore;
  return { ...datastore, initialCluster: { ...datastore.initialCluster, state: "existing" } };
}

/** Without the certificates for an external datastore. */
function managedPki(pki: SuppliedPki): SuppliedPki {
  return Object.fromEntries(Object.entries(pki).filter(([key]) => !key.startsWith("datastore-")));
}

/**
 * The same cluster has or had the same certificate for k8sd's API, because names can repeat. Without it the CAs are
 * compared. A cluster has a CA for etcd only since its first managed datastore, which may be after the snapshot.
 */
export function sameCluster(
  saved: Pick<SavedCluster, "cluster" | "secrets">,
  own: Pick<ClusterSecrets, "pki"> & { readonly clusterId: string },
): boolean {
  const all = [saved.secrets.pki, own.pki].map(managedPki);
  const ofEngines = all.every((pki) => pki["etcd-ca-crt"]);
  const [theirs, ours] = all.map(
    (pki) =>
      pki["cluster-crt"] ??
      JSON.stringify(
        Object.entries(pki)
          .filter(([key]) => key.endsWith("ca-crt") || key === "service-account-key")
          .filter(([key]) => ofEngines || key !== "etcd-ca-crt")
          .sort(),
      ),
  );
  const had = apiPairsOf(own.pki).map(({ certificate }) => certificate);
  const isRelated = apiPairsOf(saved.secrets.pki).some(({ certificate }) => had.includes(certificate));
  return saved.cluster.id === own.clusterId && (theirs === ours || isRelated);
}

/**
 * Backup directory for the data that a restore replaces.
 * @param ownDisk true when the data directory is a mount point or a link
 */
export function restoreBackup(
  paths: Pick<Paths, "etcd" | "datastore">,
  spec: NodeSpec,
  { epoch, ownDisk }: { readonly epoch: number; readonly ownDisk: boolean },
): string {
  if (spec.datastore.engine === "etcd") return backupDirectory(paths.etcd, epoch, spec.name);
  return `${paths.datastore}${ownDisk ? "/" : "."}before-epoch-${epoch}`;
}

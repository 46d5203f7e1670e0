import { type ClusterConfig, clusterConfig } from "../config/types.ts";
import { podCidrsOf } from "../ledger/member-facts.ts";
import type { LedgerView, MemberRecord, StoredMember } from "../ledger/records.ts";
import type { Stored } from "../ledger/store.ts";
import type { LedgerRevision } from "../mesh/replica.ts";
import type { KnownMember } from "./roster.ts";

const prefix = "members/";
const configPrefix = "config/";
/** Well below the maximum size of a mesh record. A configuration with many annotations needs several. */
const partBytes = 8 * 1024;

/** The records that control planes publish in the mesh. All of them publish the same for one revision. */
export function toRevision({ epoch, revision, members, config }: LedgerView): LedgerRevision {
  const present = members.filter(({ state }) => state !== "removed");
  const records = present.map(({ revision: at, token: _token, ...member }) => ({
    key: `${prefix}${member.id}`,
    value: JSON.stringify(member),
    revision: at,
  }));
  return { epoch, revision, records: [...records, ...configRecords(config, present)] };
}

/** The value of `versions.mesh` of control planes that publish the configuration too, not only the members. */
export const meshRecordsVersion = "2";

/** Empty while any control plane does not publish the configuration, because all must publish the same for one revision. */
function configRecords(config: LedgerView["config"], members: readonly MemberRecord[]): LedgerRevision["records"] {
  const authors = members.filter(({ role, state }) => role === "control-plane" && state !== "reserved");
  if (config === undefined || authors.some(({ versions }) => versions.mesh !== meshRecordsVersion)) return [];
  // Nodes that have a replica without the configuration only get records that are newer than their replica.
  const revision = Math.max(config.revision, ...authors.map((author) => author.revision));
  // ASCII only, so that the text can be split anywhere.
  const text = JSON.stringify(config).replace(/[^\x20-\x7e]/g, escaped);
  const parts = Array.from({ length: Math.ceil(text.length / partBytes) }, (_, at) =>
    text.slice(at * partBytes, (at + 1) * partBytes),
  );
  return parts.map((part, at) => ({ key: `${configPrefix}${String(at).padStart(4, "0")}`, value: part, revision }));
}

const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;

/** undefined while any control plane does not publish it. */
export function configFromRecords(entries: ReadonlyMap<string, { readonly value: string }>): LedgerView["config"] {
  const parts = [...entries].filter(([key]) => key.startsWith(configPrefix)).sort(([a], [b]) => (a < b ? -1 : 1));
  if (parts.length === 0) return undefined;
  const { value, revision } = JSON.parse(parts.map(([, part]) => part.value).join("")) as Stored<unknown>;
  return { value: clusterConfig.parse(value), revision };
}

/** @param config determines the members' Pod subnets */
export function fromRecords(entries: ReadonlyMap<string, { value: string }>, config: ClusterConfig): KnownMember[] {
  const members = [...entries].flatMap(([key, { value }]): KnownMember[] => {
    if (!key.startsWith(prefix)) return [];
    const member = JSON.parse(value) as Omit<StoredMember, "token">;
    const { id, name, role, state, addresses, k8sdAddress, publicKeyFingerprint, meshPeer, changedAt } = member;
    return [
      {
        id,
        name,
        role,
        state,
        addresses,
        k8sdAddress,
        ...(member.publicAddress === undefined ? {} : { publicAddress: member.publicAddress }),
        publicKeyFingerprint,
        changedAt,
        ...(meshPeer === undefined ? {} : { meshPeer }),
        podCidrs: podCidrsOf(config, member),
      },
    ];
  });
  return members.sort((a, b) => (a.id < b.id ? -1 : 1));
}

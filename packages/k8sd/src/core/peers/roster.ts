import { isDeepStrictEqual } from "node:util";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Ledger } from "../ledger/ledger.ts";
import type { LedgerView, MemberRecord } from "../ledger/records.ts";
import type { RosterStore } from "../node-db/roster-store.ts";

export type KnownMember = Pick<
  MemberRecord,
  | "id"
  | "name"
  | "role"
  | "state"
  | "addresses"
  | "k8sdAddress"
  | "publicAddress"
  | "publicKeyFingerprint"
  | "meshPeer"
  | "removal"
  | "changedAt"
> & { readonly podCidrs: readonly string[] };

/** The last known members of the cluster. Kept in memory, because every request needs them, and on disk for restarts. */
export interface Roster {
  members(): readonly KnownMember[];
  /** Fingerprints of the keys of this node and of all active and leaving control planes. */
  keys(): ReadonlySet<string>;
  /** Fingerprints of the keys of all active and leaving workers. */
  workerKeys(): ReadonlySet<string>;
  replace(members: readonly KnownMember[]): void;
  /** Records that a control plane confirmed the members without a change. */
  heard(at: number): void;
  /** When the members were last updated or confirmed, in milliseconds since the Unix epoch; undefined since the start. */
  heardAt(): number | undefined;
  /** @returns a function that removes the listener */
  onChange(listener: () => void): () => void;
  /** Follows the ledger until the signal is aborted or an error occurs. */
  follow(ledger: Pick<Ledger, "changes">, options: FollowOptions, signal: AbortSignal): Promise<void>;
}

export interface FollowOptions {
  readonly podCidrs: PodCidrs;
  /** Rejects a ledger of a later epoch. Default: any epoch is accepted. */
  readonly epoch?: number;
  /** Called with each new state of the ledger. */
  readonly seen: (view: LedgerView) => void;
}

type PodCidrs = (member: MemberRecord) => readonly string[];

export function createRoster(ownKey: string, store: RosterStore<KnownMember>, now: () => number): Roster {
  let heardAt: number | undefined;
  let members: readonly KnownMember[] = [];
  let keys: ReadonlySet<string> = new Set([ownKey]);
  let workerKeys: ReadonlySet<string> = new Set();
  const listeners = new Set<() => void>();

  function replace(next: readonly KnownMember[]): void {
    heardAt = now();
    if (isDeepStrictEqual(next, members)) return;
    store.write(next);
    take(next);
    for (const listener of listeners) listener();
  }

  function take(next: readonly KnownMember[]): void {
    members = next;
    const trusted = next.filter(({ state }) => state === "active" || state === "leaving");
    const keysOf = (role: KnownMember["role"]): readonly string[] =>
      trusted.flatMap((member) => (member.role === role ? [member.publicKeyFingerprint] : []));
    keys = new Set([ownKey, ...keysOf("control-plane")]);
    workerKeys = new Set(keysOf("worker"));
  }

  take(store.read());

  return {
    members: () => members,
    keys: () => keys,
    workerKeys: () => workerKeys,
    replace,
    heard: (at) => {
      heardAt = Math.max(at, heardAt ?? 0);
    },
    heardAt: () => heardAt,
    onChange: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    follow: async (ledger, { podCidrs, seen, epoch: own }, signal) => {
      const known = new Map<string, MemberRecord>();
      let epoch = 1;
      let config: LedgerView["config"];
      for await (const change of ledger.changes({ from: 0, signal })) {
        epoch = change.cluster?.epoch ?? epoch;
        if (own !== undefined && epoch > own) {
          const what = `it is in epoch ${epoch}, and this node is still in epoch ${own}`;
          throw new AppError("unavailable", `cannot follow the ledger: ${what}`);
        }
        if (change.kind === "snapshot" && change.cluster === undefined) {
          throw new AppError("unavailable", "cannot follow the ledger: the datastore has no record of the cluster");
        }
        if (change.kind === "snapshot") known.clear();
        config = change.config ?? config;
        for (const member of change.members) {
          if (member.state === "removed") known.delete(member.id);
          else known.set(member.id, member);
        }
        for (const id of change.forgotten) known.delete(id);
        const present = [...known.values()];
        replace(present.map((member) => ({ ...member, podCidrs: podCidrs(member) })));
        seen({ epoch, revision: change.revision, members: present, config });
      }
    },
  };
}

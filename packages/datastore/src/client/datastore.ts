/** A revision of the whole datastore; exact as a number up to 2^53. */
export type Revision = number;

/** A string stands for its UTF-8 bytes. */
export type Key = string | Uint8Array;

export type KeyRange =
  | { readonly key: Key }
  | { readonly prefix: Key }
  /** Half open: includes `from`, excludes `end`. */
  | { readonly from: Key; readonly end: Key };

export interface KeyValue {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
  /** 1 for a new key, incremented by each put. */
  readonly version: number;
  /** 0n: no lease. */
  readonly lease: bigint;
}

export interface CallOptions {
  readonly signal?: AbortSignal;
  readonly timeoutMs?: number;
}

export interface RangeSelection {
  /** 0 or absent: the current one. */
  readonly revision?: Revision;
  readonly limit?: number;
  readonly keysOnly?: boolean;
  readonly countOnly?: boolean;
  /** True: a member may answer from its own, possibly stale data. Default: linearizable. */
  readonly serializable?: boolean;
  readonly sort?: { readonly by: "key" | "version" | "create" | "mod" | "value"; readonly order: "ascend" | "descend" };
}

export interface RangeOptions extends RangeSelection, CallOptions {}

export interface RangeResult {
  readonly revision: Revision;
  readonly kvs: readonly KeyValue[];
  /** Number of matching keys, whatever the limit. */
  readonly count: number;
  readonly more: boolean;
}

export type Compare =
  | { readonly key: Key; readonly target: "value"; readonly is: CompareSign; readonly to: Key }
  | { readonly key: Key; readonly target: "version" | "create" | "mod"; readonly is: CompareSign; readonly to: number }
  | { readonly key: Key; readonly target: "lease"; readonly is: CompareSign; readonly to: bigint };

export type CompareSign = "=" | "!=" | "<" | ">";

export type Op =
  | { readonly op: "put"; readonly key: Key; readonly value: Key; readonly lease?: bigint; readonly prevKv?: boolean }
  /** Attaches a lease and keeps the value; fails the transaction when the key does not exist. */
  | { readonly op: "lease"; readonly key: Key; readonly lease: bigint }
  | { readonly op: "delete"; readonly range: KeyRange; readonly prevKv?: boolean }
  | { readonly op: "range"; readonly range: KeyRange; readonly select?: RangeSelection }
  | { readonly op: "txn"; readonly txn: Txn };

/** Runs `success` when all comparisons hold, otherwise `failure`. */
export interface Txn {
  readonly compare?: readonly Compare[];
  readonly success?: readonly Op[];
  readonly failure?: readonly Op[];
}

export type OpResult =
  | { readonly op: "put"; readonly prevKv: KeyValue | undefined }
  | { readonly op: "delete"; readonly deleted: number; readonly prevKvs: readonly KeyValue[] }
  | ({ readonly op: "range" } & RangeResult)
  | ({ readonly op: "txn" } & TxnResult);

export interface TxnResult {
  readonly revision: Revision;
  readonly succeeded: boolean;
  readonly results: readonly OpResult[];
}

export type WatchEvent =
  | { readonly type: "put"; readonly kv: KeyValue; readonly prevKv: KeyValue | undefined }
  | {
      readonly type: "delete";
      readonly key: Uint8Array;
      readonly revision: Revision;
      readonly prevKv: KeyValue | undefined;
    };

export type WatchBatch =
  | { readonly kind: "events"; readonly revision: Revision; readonly events: readonly WatchEvent[] }
  /** All events up to this revision were delivered. */
  | { readonly kind: "progress"; readonly revision: Revision }
  /** The requested revision was compacted. Ends the watch: read the whole range again and watch from there. */
  | { readonly kind: "compacted"; readonly compactRevision: Revision };

export interface WatchOptions {
  /** The first revision to deliver; 0: from now on. */
  readonly from: Revision;
  readonly signal: AbortSignal;
  readonly prevKv?: boolean;
}

export interface Lease extends AsyncDisposable {
  readonly id: bigint;
  readonly ttlSeconds: number;
  /** Aborted when the lease expired or nobody renews it any more: whatever it protected is no longer ours. */
  readonly lost: AbortSignal;
}

export interface StatusResult {
  readonly version: string;
  readonly revision: Revision;
  readonly dbSize: number;
  readonly dbSizeInUse: number;
  /** 0 when there is none, or when it is unknown: etcd reports it since 3.6. */
  readonly dbSizeQuota: number;
  readonly leader: bigint;
  readonly memberId: bigint;
  readonly isLearner: boolean;
  readonly errors: readonly string[];
}

export interface ListedMember {
  readonly id: bigint;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

/** The etcd v3 API, the only interface to the cluster's state. Engines differ in how they start, never in their use. */
export interface Datastore extends AsyncDisposable {
  /** Aborted when this client is disposed, for example because its certificate was renewed. Long work continues with a new client. */
  readonly closed: AbortSignal;
  range(range: KeyRange, options?: RangeOptions): Promise<RangeResult>;
  txn(txn: Txn, options?: CallOptions): Promise<TxnResult>;
  /** Delivers events in order, without gaps or duplicates, also across disconnects; ends with the signal or with "compacted". */
  watch(range: KeyRange, options: WatchOptions): AsyncIterable<WatchBatch>;
  /** Keeps the lease alive until it is disposed, which revokes it, or until the signal, which lets it expire. */
  lease(ttlSeconds: number, signal: AbortSignal): Promise<Lease>;
  compact(revision: Revision, options?: CallOptions & { readonly physical?: boolean }): Promise<void>;
  status(options?: CallOptions): Promise<StatusResult>;
  memberList(options?: CallOptions): Promise<readonly ListedMember[]>;
}

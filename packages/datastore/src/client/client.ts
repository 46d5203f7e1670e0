import {
  CompactionRequest,
  CompactionResponse,
  MemberListRequest,
  MemberListResponse,
  RangeRequest,
  RangeResponse,
  StatusRequest,
  StatusResponse,
  TxnRequest,
  TxnResponse,
} from "../gen/etcd.ts";
import { type EtcdClientOptions, openChannel } from "./channel.ts";
import type { Datastore } from "./datastore.ts";
import { keepLease } from "./lease.ts";
import { rangeRequest, rangeResult, txnRequest, txnResult } from "./messages.ts";
import { watchRange } from "./watch.ts";

/** Connects on first use and reconnects when necessary; dispose it to close the connections. */
export function createEtcdClient(options: EtcdClientOptions): Datastore {
  const channel = openChannel(options);
  const closed = new AbortController();
  const untilClosed = (signal: AbortSignal) => AbortSignal.any([signal, closed.signal]);
  return {
    closed: closed.signal,
    async range(range, call = {}) {
      const request = rangeRequest(range, call);
      const path = "/etcdserverpb.KV/Range";
      const how = { ...call, patient: "read" } as const;
      return rangeResult(await channel.unary("read from", path, RangeRequest, RangeResponse, request, how));
    },
    async txn(txn, call) {
      const request = txnRequest(txn);
      const onlyReads = [...request.success, ...request.failure].every((op) => op.request?.$case === "requestRange");
      const how = { ...call, patient: onlyReads ? "read" : "write" } as const;
      return txnResult(await channel.unary("write to", "/etcdserverpb.KV/Txn", TxnRequest, TxnResponse, request, how));
    },
    watch: (range, watch) => watchRange(channel, range, { ...watch, signal: untilClosed(watch.signal) }),
    lease: (ttlSeconds, signal) => keepLease(channel, ttlSeconds, untilClosed(signal)),
    async compact(revision, call) {
      const request = { revision, physical: call?.physical ?? false };
      const path = "/etcdserverpb.KV/Compact";
      await channel.unary("compact", path, CompactionRequest, CompactionResponse, request, call);
    },
    async status(call) {
      const path = "/etcdserverpb.Maintenance/Status";
      const answer = await channel.unary("ask the state of", path, StatusRequest, StatusResponse, {}, call);
      const { header, version, dbSize, dbSizeInUse, dbSizeQuota, leader, isLearner, errors } = answer;
      const revision = header?.revision ?? 0;
      const memberId = header?.memberId ?? 0n;
      return { version, revision, dbSize, dbSizeInUse, dbSizeQuota, leader, memberId, isLearner, errors };
    },
    async memberList(call) {
      const path = "/etcdserverpb.Cluster/MemberList";
      const request = { linearizable: true };
      const answer = await channel.unary(
        "list the members of",
        path,
        MemberListRequest,
        MemberListResponse,
        request,
        call,
      );
      return answer.members;
    },
    async [Symbol.asyncDispose]() {
      closed.abort();
      channel.close();
    },
  };
}

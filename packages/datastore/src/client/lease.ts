import { setTimeout as delay } from "node:timers/promises";
import { isKind } from "@k8sd/lib/app-error.ts";
import {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
} from "../gen/etcd.ts";
import type { Channel } from "./channel.ts";
import type { Lease } from "./datastore.ts";

/** With three renewals per TTL, two may get lost. */
const renewalsPerTtl = 3;
/** Delay after a failed renewal. */
const retryMs = 500;

export async function keepLease(channel: Channel, ttlSeconds: number, signal: AbortSignal): Promise<Lease> {
  const grant = await channel.unary(
    "take a lease in",
    "/etcdserverpb.Lease/LeaseGrant",
    LeaseGrantRequest,
    LeaseGrantResponse,
    { ttl: ttlSeconds, id: 0n },
    { signal, patient: "write" },
  );
  const { id, ttl } = grant;
  const lost = new AbortController();
  const over = new AbortController();
  const stop = AbortSignal.any([signal, over.signal]);
  const renewing = renewUntil(channel, id, ttl, stop).then(() => {
    if (!over.signal.aborted) lost.abort();
  });
  return {
    id,
    ttlSeconds: ttl,
    lost: lost.signal,
    async [Symbol.asyncDispose]() {
      over.abort();
      await renewing;
      if (lost.signal.aborted || signal.aborted) return;
      await revoke(channel, id);
    },
  };
}

/** Renews the lease until the signal is aborted or the lease has expired, or may have. */
async function renewUntil(channel: Channel, id: bigint, ttl: number, stop: AbortSignal): Promise<void> {
  let renewedAt = performance.now();
  let waitMs = (ttl * 1000) / renewalsPerTtl;
  for (;;) {
    // An aborted signal ends the delay early.
    await delay(waitMs, undefined, { signal: stop, ref: false }).catch(() => {});
    if (stop.aborted) return;
    const sentAt = performance.now();
    const timeLeftMs = renewedAt + ttl * 1000 - sentAt;
    const renewed = timeLeftMs > 0 ? await renew(channel, id, timeLeftMs, stop) : 0;
    if (stop.aborted || renewed === 0) return;
    if (renewed !== undefined) renewedAt = sentAt;
    waitMs = renewed === undefined ? Math.min(retryMs, timeLeftMs) : (ttl * 1000) / renewalsPerTtl;
  }
}

/** @returns the new TTL in seconds; 0 when the lease has expired; undefined without an answer */
function renew(channel: Channel, id: bigint, timeoutMs: number, stop: AbortSignal): Promise<number | undefined> {
  return new Promise((resolve) => {
    const stream = channel.duplex("/etcdserverpb.Lease/LeaseKeepAlive", LeaseKeepAliveRequest, LeaseKeepAliveResponse);
    const settle = (ttl: number | undefined) => {
      clearTimeout(timer);
      stop.removeEventListener("abort", cancel);
      stream.cancel();
      resolve(ttl);
    };
    const cancel = () => settle(undefined);
    const timer = setTimeout(cancel, timeoutMs);
    stop.addEventListener("abort", cancel, { once: true });
    stream.on("error", cancel);
    stream.on("end", cancel);
    stream.on("data", (answer: LeaseKeepAliveResponse) => settle(answer.ttl));
    stream.write({ id });
  });
}

async function revoke(channel: Channel, id: bigint): Promise<void> {
  try {
    await channel.unary(
      "revoke a lease in",
      "/etcdserverpb.Lease/LeaseRevoke",
      LeaseRevokeRequest,
      LeaseRevokeResponse,
      { id },
    );
  } catch (error) {
    if (!isKind(error, "not-found")) throw error;
  }
}

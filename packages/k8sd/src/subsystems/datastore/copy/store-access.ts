import { type EtcdClientOptions, openChannel } from "@k8sd/datastore/client/channel.ts";
import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import type { CallOptions, Datastore } from "@k8sd/datastore/client/datastore.ts";
import {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseLeasesRequest,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from "@k8sd/datastore/gen/etcd.ts";

export interface LeaseLife {
  /** -1: the lease has expired. */
  readonly secondsLeft: number;
  readonly grantedSeconds: number;
}

/** A datastore with access to the leases of all clients, which only copies and snapshots need. */
export interface StoreAccess extends AsyncDisposable {
  readonly data: Datastore;
  leases(call: CallOptions): Promise<readonly bigint[]>;
  lifeOf(lease: bigint, call: CallOptions): Promise<LeaseLife>;
  grant(lease: bigint, ttlSeconds: number, call: CallOptions): Promise<void>;
  /** Revokes a lease without keys. @returns false when it has keys */
  revokeUnused(lease: bigint, call: CallOptions): Promise<boolean>;
}

export function openStore(options: EtcdClientOptions): StoreAccess {
  const channel = openChannel(options);
  const data = createEtcdClient(options);
  return {
    data,
    async leases(call) {
      const path = "/etcdserverpb.Lease/LeaseLeases";
      const answer = await channel.unary("list the leases of", path, LeaseLeasesRequest, LeaseLeasesResponse, {}, call);
      return answer.leases.map(({ id }) => id);
    },
    async lifeOf(id, call) {
      const path = "/etcdserverpb.Lease/LeaseTimeToLive";
      const request = { id, keys: false };
      const [ask, answer] = [LeaseTimeToLiveRequest, LeaseTimeToLiveResponse];
      const { ttl, grantedTtl } = await channel.unary("read a lease of", path, ask, answer, request, call);
      return { secondsLeft: ttl, grantedSeconds: grantedTtl };
    },
    async grant(id, ttl, call) {
      const path = "/etcdserverpb.Lease/LeaseGrant";
      await channel.unary("take a lease in", path, LeaseGrantRequest, LeaseGrantResponse, { id, ttl }, call);
    },
    async revokeUnused(id, call) {
      const [ask, answer] = [LeaseTimeToLiveRequest, LeaseTimeToLiveResponse];
      const request = { id, keys: true };
      const path = "/etcdserverpb.Lease/LeaseTimeToLive";
      const { keys } = await channel.unary("read a lease of", path, ask, answer, request, call);
      if (keys.length > 0) return false;
      const revoke = "/etcdserverpb.Lease/LeaseRevoke";
      await channel.unary("revoke a lease in", revoke, LeaseRevokeRequest, LeaseRevokeResponse, { id }, call);
      return true;
    },
    async [Symbol.asyncDispose]() {
      channel.close();
      await data[Symbol.asyncDispose]();
    },
  };
}

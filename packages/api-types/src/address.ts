import { z } from "zod";
import { bounds, certificateRequests, meshPeer, nanoseconds, text, textList } from "./bounds.ts";

export const setAddressRequest = z.strictObject({
  /** Address or CIDR, as in a bootstrap; "" keeps the current address. */
  address: text.default(""),
  /** IP address or DNS name at which nodes in other networks reach this one; "" removes it. Absent keeps it. */
  "public-address": text.optional(),
  /** New addresses of other nodes, by name. Needed when the nodes cannot reach each other any more. */
  peers: z
    .record(z.string().max(bounds.name), text)
    .refine((map) => Object.keys(map).length <= bounds.list, `must have at most ${bounds.list} entries`)
    .default({}),
  timeout: nanoseconds.default(0),
});
export type SetAddressRequest = z.infer<typeof setAddressRequest>;

export const setAddressResponse = z.object({
  name: z.string(),
  /** `ip:port` of its k8sd. */
  address: z.string(),
  addresses: z.array(z.string()),
  "public-address": z.string().optional(),
  /** By name of the other node: "" when it was informed, or the reason why it was not. */
  peers: z.record(z.string(), z.string()),
  /** How to restore the datastore's quorum; absent when there is a quorum. */
  advice: z.string().optional(),
});
export type SetAddressResponse = z.infer<typeof setAddressResponse>;

/** Sent by a member with new addresses. Its client certificate proves its key. */
export const moveMemberRequest = z.strictObject({
  addresses: textList.min(1).max(4),
  "k8sd-address": text,
  /** "" removes it. Absent keeps it. */
  "public-address": text.optional(),
  "mesh-peer": meshPeer.optional(),
  requests: certificateRequests.default({}),
});
export type MoveMemberRequest = z.infer<typeof moveMemberRequest>;

export const moveMemberResponse = z.object({ pki: z.record(z.string(), z.string()) });
export type MoveMemberResponse = z.infer<typeof moveMemberResponse>;

/** Members whose addresses have changed, sent by another member. */
export const membersMovedRequest = z.strictObject({
  members: z
    .array(z.strictObject({ id: z.string().max(64), addresses: textList.min(1).max(4), "k8sd-address": text }))
    .max(bounds.list),
});
export type MembersMovedRequest = z.infer<typeof membersMovedRequest>;

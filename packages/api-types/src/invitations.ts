import { z } from "zod";
import { nanoseconds, text } from "./bounds.ts";

export const invitationRequest = z.strictObject({
  /** At least 32 characters; "" for a new random token. */
  token: text.default(""),
  /** 0 for a token that one node can use within 24 hours. Otherwise any number of nodes can use it until it expires. */
  ttl: nanoseconds.default(0),
  /** Where this node accepts the token. */
  port: z.int().min(1).max(65_535).default(25_000),
  /** True for a token with which no control plane can join. */
  "workers-only": z.boolean().optional(),
});
export type InvitationRequest = z.infer<typeof invitationRequest>;

export const invitationResponse = z.object({
  token: z.string(),
  /** The first twelve digits of the fingerprint of the server's certificate. */
  check: z.string(),
  /** `ip:port`, the address of the node first. */
  addresses: z.array(z.string()),
});
export type InvitationResponse = z.infer<typeof invitationResponse>;

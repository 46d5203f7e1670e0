import { z } from "zod";
import { nanoseconds, text, textList, timestamp } from "./bounds.ts";
import { endpoint } from "./endpoint.ts";

/** A bearer token for Kubernetes, without its secret. */
const userToken = z.object({
  id: z.string(),
  user: z.string(),
  groups: z.array(z.string()),
  /** Absent for the tokens of `/1.0/kubernetes/auth/tokens`, which do not expire. */
  expires: timestamp.optional(),
});
export type UserToken = z.infer<typeof userToken>;

const tokens = z.object({ tokens: z.array(userToken) });

/** "" for this node's API server. */
const server = text.default("");

const userKubeconfigRequest = z.strictObject({
  user: text,
  groups: textList.default([]),
  /** From one second to ten years. */
  ttl: nanoseconds,
  server,
});
export type UserKubeconfigRequest = z.infer<typeof userKubeconfigRequest>;

export const userEndpoints = {
  /** Creates a token that expires, and returns a kubeconfig with it. */
  createUserKubeconfig: endpoint({
    access: "trusted-control-plane",
    request: userKubeconfigRequest,
    response: z.object({ kubeconfig: z.string(), token: userToken }),
  }),
  /** A kubeconfig without secrets, which logs in at the OIDC provider. */
  oidcKubeconfig: endpoint({
    access: "trusted-control-plane",
    request: z.strictObject({ server }),
    response: z.object({ kubeconfig: z.string() }),
  }),
  /** Lists the valid tokens. */
  listUserTokens: endpoint({ access: "trusted-control-plane", response: tokens }),
  /** Revokes all tokens of a user, or the one with this ID, and returns them. */
  revokeUserTokens: endpoint({
    access: "trusted-control-plane",
    request: z.strictObject({ user: text, id: text.optional() }),
    response: tokens,
  }),
};

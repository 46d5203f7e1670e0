import { z } from "zod";
import { endpoint } from "./endpoint.ts";

/**
 * The steps to a new key for Secret objects. "read": all API servers learn the key; "write": they encrypt with it; "rewrite": all
 * Secrets are written again; "erase": plain text is removed from the datastore's files.
 */
const encryptionPhase = z.enum(["read", "write", "rewrite", "erase"]);
export type EncryptionPhase = z.infer<typeof encryptionPhase>;

const secretsStatus = z.object({
  /** "custom": this node's kube-apiserver has an encryption configuration of the user. */
  encryption: z.enum(["off", "on", "custom"]),
  /** The newest key; `created` is in RFC 3339. */
  key: z.object({ name: z.string(), created: z.string() }).optional(),
  /** Absent when no change is under way. */
  phase: encryptionPhase.optional(),
  "waiting-for": z.array(z.object({ node: z.string(), reason: z.string() })),
  /** The stored Secrets; absent during a change. */
  secrets: z.object({ encrypted: z.int(), plain: z.int() }).optional(),
  /** True when the datastore's files are on a server that k8sd does not manage. */
  "external-datastore": z.boolean(),
});
export type SecretsStatus = z.infer<typeof secretsStatus>;

const changeSecretsRequest = z.strictObject({ action: z.enum(["enable", "rotate"]) });
export type ChangeSecretsRequest = z.infer<typeof changeSecretsRequest>;

export const secretsEndpoints = {
  secretsStatus: endpoint({ access: "trusted-control-plane", response: secretsStatus }),
  /** Responds when the change has begun. The control planes continue it. */
  changeSecrets: endpoint({ access: "trusted-control-plane", request: changeSecretsRequest, response: secretsStatus }),
  /** Tells another control plane why k8sd cannot manage the keys of this one. */
  secretsObstacle: endpoint({
    access: "trusted-control-plane",
    response: z.object({ obstacle: z.string().optional() }),
  }),
};

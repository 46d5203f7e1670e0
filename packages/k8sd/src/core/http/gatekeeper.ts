/** Clients compare these texts. All but "online" reject requests that are not allowed before the bootstrap. */
export type DatabaseStatus =
  | "Database is online"
  | "Database is waiting for an upgrade"
  | "Database is still starting"
  | "Database is not yet initialized"
  | "Database is offline";

/** The facts from which the server decides whether it admits a request. */
export interface Gatekeeper {
  databaseStatus(): DatabaseStatus;
  /** The node's name, and its `ip:port` ("" before the bootstrap). */
  identity(): { readonly name: string; readonly address: string; readonly isPublic?: boolean };
  /** May throw when the role is unknown. */
  isWorker(): boolean;
  /** SHA-256 of the public keys (SPKI, DER; lower-case hex) of this node and the control planes, which have all rights. */
  trustedKeys(): ReadonlySet<string>;
  /** The same for workers. They have fewer rights, so that a compromised worker does not compromise the cluster. */
  workerKeys(): ReadonlySet<string>;
  /** SHA-256 of the token that this header must contain; undefined when none is set. Throws when it cannot be read. */
  headerTokenHash(header: "capi-auth-token" | "node-token", signal: AbortSignal): Promise<Uint8Array | undefined>;
  /** Returns the user of a bearer token; undefined for an unknown token. */
  checkToken(
    token: string,
    signal: AbortSignal,
  ): Promise<{ readonly username: string; readonly groups: readonly string[] } | undefined>;
}

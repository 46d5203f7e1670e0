import { authorityTable } from "../pki/authority-table.ts";
import { publicKeyPem } from "../pki/create-successors.ts";
import type { PemPair, SuppliedPki } from "../pki/supplied.ts";
import type { Seal } from "./seal.ts";

/**
 * Each phase begins when all nodes have completed the one before:
 *
 *   seal ──► trust ──► sign ──► issue ──(an administrator)──► done
 *              └────────┴─────────┴──────► revert ──(a day)──► done
 */
export type RotationPhase =
  /** A new seal key encrypts the cluster's secrets, so that nobody with a copy of the old one can read the new CA keys. */
  | "seal"
  /** All programs accept the old and the new keys and CAs. */
  | "trust"
  /** The new key signs the tokens of service accounts. */
  | "sign"
  /** The new CAs sign certificates, and every node gets new ones. */
  | "issue"
  /** The old ones sign again. */
  | "revert"
  /** Only one of each is left. */
  | "done";

export interface RotationRecord {
  /** Another one in each phase, so that a node can tell which phase it has completed. */
  readonly id: string;
  readonly phase: RotationPhase;
  /** When all nodes had completed the phase, in milliseconds since the Unix epoch. */
  readonly completedAt?: number;
  /** The next phase waits for an administrator. */
  readonly isPaused?: boolean;
  /** In the phase "done": true when Kubernetes has the present CAs and tokens of the present key. */
  readonly isPublished?: boolean;
  /** In the phase "done": true when an administrator has ended the old ones, and so all tokens end too. */
  readonly endsTokens?: boolean;
  /** In the phase "done": the nodes for which the key of k8sd's API stays, because their release cannot change it. */
  readonly apiKeyKeptFor?: readonly string[];
  /** In the phase "seal": ID of the seal key that ends. */
  readonly sealKey?: string;
}

export interface RotatedSecrets {
  readonly old: SuppliedPki;
  /** Absent in the phase "done". */
  readonly next?: SuppliedPki;
  /** In the phase "done": the new certificate of k8sd's API. */
  readonly api?: PemPair;
}

export const rotationPrefix = "k8sd/rotation/";
export const rotationKey = `${rotationPrefix}phase`;
/** The private keys, sealed. They stay for nodes that are away. */
export const rotatedSecretsKey = `${rotationPrefix}secrets`;

export const sealRotated = (secrets: RotatedSecrets, seal: Seal): string =>
  seal.seal(JSON.stringify(secrets), rotatedSecretsKey);

export const openRotated = (sealed: string, seal: Seal): RotatedSecrets =>
  JSON.parse(seal.open(sealed, rotatedSecretsKey)) as RotatedSecrets;

/** The cluster secrets of a phase. A CA's text begins with the one that signs; the others are only trusted. */
export function secretsOf(phase: RotationPhase, { old, next }: RotatedSecrets): SuppliedPki {
  if (next === undefined) return old;
  const [issuing, other] = phase === "issue" ? [next, old] : [old, next];
  const content: { -readonly [Key in keyof SuppliedPki]: string | undefined } = {};
  for (const { name } of authorityTable) {
    if (!issuing[`${name}-crt`]) continue;
    content[`${name}-crt`] = `${issuing[`${name}-crt`]}${other[`${name}-crt`] ?? ""}`;
    content[`${name}-key`] = issuing[`${name}-key`];
  }
  if (issuing["ca-crt"]) content["ca-cross-crt"] = issuing["ca-cross-crt"] ?? "";
  const [signing, accepted] = phase === "sign" || phase === "issue" ? [next, old] : [old, next];
  const key = signing["service-account-key"];
  if (key) content["service-account-key"] = key + publicKeyPem(accepted["service-account-key"] ?? "");
  return content;
}

import { readFile } from "node:fs/promises";
import { AppError } from "@k8sd/lib/app-error.ts";
import { z } from "zod";
import type { Paths } from "../../core/host/paths.ts";
import type { SuppliedPki } from "../../core/pki/supplied.ts";
import { readClusterSecrets } from "../../core/secrets/cluster-secrets.ts";
import type { Seal } from "../../core/secrets/seal.ts";

const schema = z.object({
  version: z.literal(1),
  /** CAs and keys that all control planes share. */
  pki: z.record(z.string(), z.string()),
  /** Base64. */
  sealKey: z.string(),
});

/** Secrets of a cluster that are not in its datastore. */
export interface ClusterSecrets {
  readonly pki: SuppliedPki;
  /** Opens the sealed values in the datastore. Base64. */
  readonly sealKey: string;
}

export async function secretsToSave(paths: Paths, seal: Seal): Promise<ClusterSecrets> {
  const [pki, sealKey] = await Promise.all([readClusterSecrets(paths, seal), readFile(paths.sealKey)]);
  return { pki, sealKey: sealKey.toString("base64") };
}

export function encodeClusterSecrets({ pki, sealKey }: ClusterSecrets): string {
  return JSON.stringify({ version: 1, pki, sealKey });
}

export function decodeClusterSecrets(json: string): ClusterSecrets {
  const parsed = schema.safeParse(JSON.parse(json));
  if (parsed.success) return { pki: parsed.data.pki as SuppliedPki, sealKey: parsed.data.sealKey };
  throw new AppError("invalid", "cannot use the snapshot: its secrets have an unknown format", {
    cause: parsed.error,
    remedy: "Restore it with the version of k8sd that saved it.",
  });
}

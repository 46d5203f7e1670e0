import { readFile } from "node:fs/promises";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { Paths } from "../host/paths.ts";
import { certificateTable } from "../pki/certificate-table.ts";
import type { SuppliedPki } from "../pki/supplied.ts";
import type { Seal } from "./seal.ts";

type SecretsPath = Pick<Paths, "clusterSecrets">;
const context = "cluster-secrets";

/** Reads the secrets that all control planes share. */
export async function readClusterSecrets({ clusterSecrets }: SecretsPath, seal: Seal): Promise<SuppliedPki> {
  return JSON.parse(seal.open(await readFile(clusterSecrets, "utf8"), context)) as SuppliedPki;
}

/** Removes absent and empty values. */
export function presentOf(pki: SuppliedPki): Record<string, string> {
  return Object.fromEntries(Object.entries(pki).filter((entry): entry is [string, string] => Boolean(entry[1])));
}

export const sealClusterSecrets = (secrets: SuppliedPki, seal: Seal): string =>
  seal.seal(JSON.stringify(secrets), context);

export const resealClusterSecrets = (sealed: string, seal: Seal): string =>
  seal.seal(seal.open(sealed, context), context);

/** Control planes that join get the certificates that all of them share from this node. */
export async function shareCertificates(paths: SecretsPath, seal: Seal, renewed: SuppliedPki): Promise<void> {
  const shared = certificateTable.flatMap(({ name, scope }) =>
    scope === "cluster" ? [`${name}-crt`, `${name}-key`] : [],
  );
  const changes = Object.entries(renewed).filter(([key]) => shared.includes(key));
  if (changes.length === 0) return;
  await changeClusterSecrets(paths, seal, (known) => ({ ...known, ...Object.fromEntries(changes) }));
}

export async function changeClusterSecrets(
  paths: SecretsPath,
  seal: Seal,
  change: (known: SuppliedPki) => SuppliedPki,
): Promise<void> {
  const content = sealClusterSecrets(change(await readClusterSecrets(paths, seal)), seal);
  await writeFileAtomic({ path: paths.clusterSecrets, content, mode: 0o600 });
}

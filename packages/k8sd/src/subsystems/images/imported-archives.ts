import { readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { z } from "zod";
import type { Paths } from "../../core/host/paths.ts";

const entry = z.object({
  size: z.number(),
  modified: z.number(),
  images: z.array(z.string()).readonly(),
  /** The cluster's import of a shared archive that this node has followed. */
  importedAt: z.number().optional(),
  /** True when its images may have been overwritten by those of an earlier import. */
  overwritten: z.boolean().optional(),
});

type RecordPath = Pick<Paths, "importedImages">;

/** The imported archives with their images, by their paths below the directory of images. */
export type ImportedArchives = Map<string, z.infer<typeof entry>>;

/** True when containerd has the images of the cluster's latest import of a shared archive. */
export function isCurrent(imported: ImportedArchives, name: string, importedAt: number): boolean {
  const known = imported.get(name);
  return known !== undefined && !known.overwritten && (known.importedAt ?? 0) === importedAt;
}

/** Without a readable record all archives are imported again, which is harmless. */
export async function readImportedArchives({ importedImages }: RecordPath): Promise<ImportedArchives> {
  const text = await readTextOrEmpty(importedImages);
  try {
    return new Map(Object.entries(z.record(z.string(), entry).parse(JSON.parse(text))));
  } catch {
    return new Map();
  }
}

export async function saveImportedArchives({ importedImages }: RecordPath, imported: ImportedArchives): Promise<void> {
  await writeFileAtomic({ path: importedImages, content: JSON.stringify(Object.fromEntries(imported)), mode: 0o600 });
}

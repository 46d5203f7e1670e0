import { readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { z } from "zod";
import type { Paths } from "../../core/host/paths.ts";

const entry = z.object({ size: z.number(), modified: z.number(), images: z.array(z.string()).readonly() });

type RecordPath = Pick<Paths, "importedImages">;

/** The imported archives with their images, by their paths below the directory of images. */
export type ImportedArchives = Map<string, z.infer<typeof entry>>;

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

import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Image } from "./oci.ts";

export interface MadeImage {
  readonly name: string;
  readonly archive: string;
  readonly digest: string;
}

/** Writes `images/FILE` below the tree. */
export async function writeImage(tree: string, file: string, name: string, image: Image): Promise<MadeImage> {
  const archive = join("images", file);
  await mkdir(join(tree, "images"), { recursive: true });
  await writeFile(join(tree, archive), image.archive);
  return { name, archive, digest: image.digest };
}

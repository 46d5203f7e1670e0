import { join } from "node:path";
import { readTextIfThere } from "@k8sd/lib/read-file.ts";

/** The digest of each image of a feature, by its name with the tag. */
export type ImageDigests = Readonly<Record<string, string>>;

/** In `$SNAP/manifests`. A package has it when the registries answered during its build. */
export const imageDigestsFile = "image-digests.json";

export async function readImageDigests(manifests: string): Promise<ImageDigests> {
  return JSON.parse((await readTextIfThere(join(manifests, imageDigestsFile))) ?? "{}") as ImageDigests;
}

/** Adds the digest to each known image that a text names. */
export function withDigests(text: string, digests: ImageDigests): string {
  return text.replaceAll(/[\w./-]+:[\w.@:-]+/g, (name) =>
    Object.hasOwn(digests, name) ? `${name}@${digests[name]}` : name,
  );
}

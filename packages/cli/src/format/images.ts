import type { ImportImagesResponse, ListImagesResponse } from "@k8sd/api-types";
import type { Output } from "./output.ts";
import { table } from "./table.ts";
import { oneLine } from "./terminal-text.ts";
import { wholeSeconds } from "./time.ts";

type Archive = ListImagesResponse["archives"][number];

export function importedOutput({ archives }: ImportImagesResponse): Output {
  const images = archives.flatMap((archive) => archive.images);
  const value = () => ({ images });
  return { plain: () => images.join("\n"), json: value, yaml: value };
}

export function imagesOutput(found: ListImagesResponse): Output {
  const value = () => ({ archives: found.archives });
  return { plain: () => listText(found), json: value, yaml: value };
}

function listText({ archives }: ListImagesResponse): string {
  if (archives.length === 0) return "No images were imported. 'k8s images import FILE' imports them on all nodes.";
  const rows = archives.flatMap((archive) => {
    const { id, name, bytes, imported, replaced = [] } = archive;
    const images = archive.images.map((image) => (replaced.includes(image) ? `${image} (replaced)` : image));
    const time = imported === undefined ? "unknown" : wholeSeconds(imported);
    const first = [id.slice(0, 12), name, `${Math.ceil(bytes / 1e6)} MB`, images[0] ?? "", nodesText([archive]), time];
    return [first, ...images.slice(1).map((image) => ["", "", "", image])];
  });
  return table([["id", "file", "size", "images", "nodes", "imported"], ...rows]);
}

/** One line about all nodes: "3 imported, 1 copying (w2)". */
export function nodesText(archives: readonly Archive[]): string {
  const names = new Map<string, Set<string>>();
  for (const { name, state } of archives.flatMap(({ nodes }) => nodes)) {
    names.set(state, (names.get(state) ?? new Set()).add(name));
  }
  return [...names]
    .map(([state, of]) =>
      state === "imported" ? `${of.size} imported` : `${of.size} ${state} (${[...of].join(", ")})`,
    )
    .join(", ");
}

export function failuresText(archives: readonly Archive[]): string {
  return archives
    .flatMap(({ name: file, nodes }) =>
      nodes.flatMap(({ name, state, reason }) =>
        state === "failed" ? [`- ${name}, ${file}: ${oneLine(reason ?? "")}\n`] : [],
      ),
    )
    .join("");
}

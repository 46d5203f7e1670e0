import type { ArchiveProgress } from "@k8sd/api-types";

/** Ignores progress with an earlier import of the same archive. A node of an earlier release names no import. */
export function currentProgress(
  { importedAt = 0 }: { readonly importedAt?: number | undefined },
  progress: ArchiveProgress | undefined,
): ArchiveProgress | undefined {
  return (progress?.["imported-at"] ?? importedAt) === importedAt ? progress : undefined;
}

export const isDone = (progress: ArchiveProgress | undefined): boolean =>
  progress?.state === "imported" || progress?.state === "skipped";

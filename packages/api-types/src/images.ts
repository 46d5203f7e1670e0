import { z } from "zod";
import { nanoseconds, text, timestamp } from "./bounds.ts";

export const importImagesRequest = z.strictObject({
  /** Absolute path of an image archive on this node, or of a directory with archives. */
  path: text,
  /** Name of the archive in the list; default: the file's. */
  name: text.optional(),
  timeout: nanoseconds.default(0),
});
export type ImportImagesRequest = z.infer<typeof importImagesRequest>;

const archive = z.object({
  /** SHA-256 of the file, lower case hex. */
  id: z.string(),
  /** The file's name when it was imported. */
  name: z.string(),
  bytes: z.int(),
  images: z.array(z.string()),
});

export const importImagesResponse = z.object({ archives: z.array(archive) });
export type ImportImagesResponse = z.infer<typeof importImagesResponse>;

/** Milliseconds since the Unix epoch; 0 for an import by an earlier release. It tells two imports of one archive apart. */
const importedAt = z.number().optional();

/** How far a node is with an archive. */
const progress = z.strictObject({
  /** "skipped": its images are for another architecture. */
  state: z.enum(["copying", "importing", "imported", "failed", "skipped"]),
  "imported-at": importedAt,
  /** Why it failed the last time. The node tries again. */
  reason: text.optional(),
});
export type ArchiveProgress = z.infer<typeof progress>;

export const listImagesResponse = z.object({
  /** The earliest import first. */
  archives: z.array(
    archive.extend({
      /** Time of its latest import; absent when an earlier release imported it. */
      imported: timestamp.optional(),
      /** Images whose names a later archive has taken. */
      replaced: z.array(z.string()).optional(),
      nodes: z.array(
        z.object({
          name: z.string(),
          /** "waiting" until the node has told something; "away" for a node that does not answer. */
          state: z.enum(["waiting", "copying", "importing", "imported", "failed", "away", "skipped"]),
          reason: z.string().optional(),
        }),
      ),
    }),
  ),
});
export type ListImagesResponse = z.infer<typeof listImagesResponse>;

/** What a node tells of the cluster's archives, by their IDs. */
export const imagesReport = z.strictObject({ archives: z.record(text, progress) });
export type ImagesReport = z.infer<typeof imagesReport>;

/** The archives that the node should have, the earliest import first. */
export const imagesReportResponse = z.object({
  archives: z.array(
    z.object({
      id: z.string(),
      bytes: z.int(),
      architectures: z.array(z.string()).optional(),
      "imported-at": importedAt,
    }),
  ),
});
export type ImagesReportResponse = z.infer<typeof imagesReportResponse>;

import { once } from "node:events";

/** The text of files in an archive, by their paths. */
export type TarFiles = ReadonlyMap<string, string>;

/** Its message continues "cannot read the archive: ". */
export class TarError extends Error {}

const blockSize = 512;
/** Lists of images are far smaller. */
const maxFileBytes = 16 * 1024 * 1024;
/** The configuration of an image has some kilobytes. */
const maxJsonBytes = 1024 * 1024;
/** Accepts the V7 format, and reports "drain" after each chunk. */
const options = { allowUnknownFormat: true, highWaterMark: 0 };

/**
 * Reads an uncompressed tar archive to its end.
 * @param onJson gets the other small files that begin like a JSON object
 * @returns the wanted files
 * @throws TarError when it is none or ends early
 */
export async function readTar(
  source: AsyncIterable<Buffer>,
  wanted: readonly string[],
  onJson: (text: string) => void = () => {},
): Promise<TarFiles> {
  const { default: tar } = await import("tar-stream");
  const archive = tar.extract(options);
  const files = new Map<string, string>();
  const end = createEndMarker();
  let isArchive = false;

  archive.on("entry", ({ name, type, size }, content, next) => {
    const path = name.replace(/^\.\//, "");
    const isKept = !end.isSeen() && wanted.includes(path) && type !== "directory" && size <= maxFileBytes;
    const isSmall = !end.isSeen() && size <= maxJsonBytes;
    isArchive ||= !end.isSeen();
    end.expectAt(content.offset + blockSize + (type === "directory" ? 0 : Math.ceil(size / blockSize) * blockSize));
    const parts: Buffer[] = [];
    content.on("data", (part) => {
      if (isKept || isSmall) parts.push(part as Buffer);
    });
    content.on("end", () => {
      if (isKept) files.set(path, Buffer.concat(parts).toString("utf8"));
      else if (parts[0]?.toString("latin1", 0, 1) === "{") onJson(Buffer.concat(parts).toString("utf8"));
      next();
    });
  });

  const settled = (event: "drain" | "finish", reason: string) =>
    once(archive as unknown as NodeJS.EventEmitter, event).catch((cause: unknown) => {
      if (!end.isSeen()) throw new TarError(isArchive ? reason : "it is not a tar archive", { cause });
    });
  try {
    for await (const chunk of source) {
      // The caller hashes the whole file, so the rest is still read.
      if (end.isSeen()) continue;
      end.lookIn(chunk);
      if (!archive.write(chunk)) await settled("drain", "it is damaged");
    }
    // Some programs leave out the end marker.
    if (!end.isSeen()) {
      archive.end(undefined);
      await settled("finish", "it ends early. Copy it again");
    }
  } finally {
    archive.destroy();
  }
  if (!isArchive) throw new TarError("it is not a tar archive");
  return files;
}

/** Finds the empty block that ends an archive. containerd ignores everything after it, but tar-stream reads on. */
function createEndMarker() {
  let chunk: Buffer = Buffer.alloc(0);
  let chunkOffset = 0;
  let headerOffset = 0;
  let isSeen = false;
  const look = (): void => {
    const at = headerOffset - chunkOffset;
    isSeen ||= chunk[at] === 0 && chunk.subarray(at, at + blockSize).every((byte) => byte === 0);
  };
  return {
    isSeen: () => isSeen,
    lookIn(next: Buffer): void {
      chunkOffset += chunk.length;
      chunk = next;
      look();
    },
    expectAt(offset: number): void {
      headerOffset = offset;
      look();
    },
  };
}

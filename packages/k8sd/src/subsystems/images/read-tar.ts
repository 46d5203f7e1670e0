/** The text of files in an archive, by their paths. */
export type TarFiles = ReadonlyMap<string, string>;

/** Its message continues "cannot read the archive: ". */
export class TarError extends Error {}

const blockSize = 512;
/** Lists of images are far smaller. */
const maxFileBytes = 16 * 1024 * 1024;

interface Entry {
  readonly path: string;
  readonly type: string;
  readonly bytes: number;
}

/**
 * Reads an uncompressed tar archive to its end.
 * @returns the wanted files
 * @throws TarError when it is none or ends early
 */
export async function readTar(source: AsyncIterable<Buffer>, wanted: readonly string[]): Promise<TarFiles> {
  const files = new Map<string, string>();
  let header = Buffer.alloc(0);
  let entry: Entry | undefined;
  /** Of the entry, with its padding. */
  let left = 0;
  let parts: Buffer[] | undefined;
  /** From an extended header, for the next entry. */
  let nextBytes: number | undefined;
  let isFirst = true;
  let isOver = false;

  function begin(block: Buffer): void {
    if (block.every((byte) => byte === 0)) {
      if (isFirst) throw new TarError("it is not a tar archive");
      isOver = true;
      return;
    }
    const read = entryOf(block);
    if (read === undefined) throw new TarError(isFirst ? "it is not a tar archive" : "it is damaged");
    isFirst = false;
    entry = { ...read, bytes: nextBytes ?? read.bytes };
    nextBytes = undefined;
    left = Math.ceil(entry.bytes / blockSize) * blockSize;
    const isKept = entry.type === "x" || (wanted.includes(entry.path) && entry.type !== "5");
    parts = isKept && entry.bytes <= maxFileBytes ? [] : undefined;
    if (left === 0) end();
  }

  function end(): void {
    if (entry === undefined || parts === undefined) return;
    const text = Buffer.concat(parts).subarray(0, entry.bytes).toString("utf8");
    if (entry.type !== "x") files.set(entry.path, text);
    else {
      const size = /^\d+ size=(\d+)$/m.exec(text)?.[1];
      nextBytes = size === undefined ? undefined : Number(size);
    }
    parts = undefined;
  }

  for await (const chunk of source) {
    let rest = chunk;
    while (rest.length > 0 && !isOver) {
      if (left > 0) {
        const part = rest.subarray(0, left);
        parts?.push(part);
        rest = rest.subarray(part.length);
        left -= part.length;
        if (left === 0) end();
        continue;
      }
      const missing = blockSize - header.length;
      header = Buffer.concat([header, rest.subarray(0, missing)]);
      rest = rest.subarray(missing);
      if (header.length < blockSize) continue;
      const block = header;
      header = Buffer.alloc(0);
      begin(block);
    }
  }
  if (isFirst) throw new TarError("it is not a tar archive");
  // Some programs leave out the empty blocks at the end.
  if (!isOver && (left > 0 || header.length > 0)) throw new TarError("it ends early. Copy it again");
  return files;
}

function entryOf(block: Buffer): Entry | undefined {
  const sum = block.reduce((total, byte, at) => total + (at >= 148 && at < 156 ? 0x20 : byte), 0);
  if (sum !== Number.parseInt(textAt(block, 148, 8), 8)) return undefined;
  const prefix = textAt(block, 257, 6) === "ustar" ? textAt(block, 345, 155) : "";
  const name = textAt(block, 0, 100);
  const path = (prefix === "" ? name : `${prefix}/${name}`).replace(/^\.\//, "");
  return { path, type: textAt(block, 156, 1), bytes: sizeIn(block) };
}

/** Octal digits, or a binary number for more than 8 GiB. */
function sizeIn(block: Buffer): number {
  const isBinary = ((block[124] ?? 0) & 0x80) !== 0;
  return isBinary ? Number(block.readBigUInt64BE(128)) : Number.parseInt(textAt(block, 124, 12) || "0", 8);
}

function textAt(block: Buffer, offset: number, size: number): string {
  const field = block.subarray(offset, offset + size);
  const end = field.indexOf(0);
  return field
    .subarray(0, end === -1 ? size : end)
    .toString("utf8")
    .trim();
}

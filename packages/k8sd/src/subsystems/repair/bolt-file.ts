import { open } from "node:fs/promises";
import { sizeIfThere } from "@k8sd/lib/read-file.ts";

const magic = 0xed0cdaed;
/** Offsets in the two meta pages with which a bbolt file begins. */
const at = { magic: 16, pageSize: 24, pages: 56, end: 80 } as const;
const pageSizes = [4_096, 16_384, 65_536];

/** Checks the header and the length of a bbolt database, which may be in use. */
export async function findBoltDamage(path: string): Promise<"missing" | "empty" | "damaged" | undefined> {
  const size = await sizeIfThere(path);
  if (!size) return size === undefined ? "missing" : "empty";
  await using file = await open(path);
  for (const position of [0, ...pageSizes]) {
    const { buffer } = await file.read(Buffer.alloc(at.end), 0, at.end, position);
    if (buffer.readUInt32LE(at.magic) !== magic) continue;
    const used = Number(buffer.readBigUInt64LE(at.pages)) * buffer.readUInt32LE(at.pageSize);
    // bbolt extends the file before it writes the meta page, so the length is read afterwards.
    return (await file.stat()).size < used ? "damaged" : undefined;
  }
  return "damaged";
}

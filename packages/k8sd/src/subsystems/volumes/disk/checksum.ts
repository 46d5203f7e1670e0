import { createHash } from "node:crypto";
import { constants } from "node:fs";
import { lstat, open, readdir, readlink } from "node:fs/promises";

const slash = Buffer.from("/");
const chunkBytes = 1024 ** 2;

/**
 * Hashes the names, types, modes, owners, links, modification times and contents of a tree. It is independent of tar, whose copy it
 * checks. Sockets are left out, as in tar. Names are bytes, because they need not be UTF-8.
 */
export async function checksumOf(root: string, count: (bytes: number) => void, signal: AbortSignal): Promise<string> {
  const hash = createHash("sha256");
  const buffer = Buffer.allocUnsafe(chunkBytes);
  const firstNames = new Map<string, Buffer>();
  const add = (field: string | Buffer): void => void hash.update(field).update("\0");

  async function addContent(path: Buffer): Promise<void> {
    await using file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    for (;;) {
      signal.throwIfAborted();
      const { bytesRead } = await file.read(buffer);
      if (bytesRead === 0) return;
      hash.update(buffer.subarray(0, bytesRead));
      count(bytesRead);
    }
  }

  async function visit(name: Buffer): Promise<void> {
    signal.throwIfAborted();
    const path = Buffer.concat([Buffer.from(root), name]);
    const entry = await lstat(path, { bigint: true });
    if (entry.isSocket()) return;
    add(name);
    add([entry.mode, entry.uid, entry.gid, entry.rdev].join());
    if (entry.isDirectory()) {
      const names = (await readdir(path, { encoding: "buffer" })).sort(Buffer.compare);
      for (const each of names) await visit(Buffer.concat([name, slash, each]));
    } else if (entry.isSymbolicLink()) {
      add(await readlink(path, { encoding: "buffer" }));
    } else if (entry.isFile()) {
      const inode = `${entry.dev}:${entry.ino}`;
      const first = firstNames.get(inode);
      if (first !== undefined) return add(first);
      if (entry.nlink > 1n) firstNames.set(inode, name);
      add([entry.size, entry.mtimeNs / 1_000_000_000n].join());
      await addContent(path);
    }
  }

  await visit(Buffer.from("/."));
  return hash.digest("hex");
}

import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { copyFile, mkdir, mkdtemp, readdir, realpath, rm, writeFile } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { pipeline } from "node:stream/promises";
import { execa } from "execa";
import { fillTemplate, type Program, readManifest } from "../../../packaging/upstream/manifest.ts";

const arch = process.arch === "x64" ? "amd64" : process.arch;

/** Fills a directory with the programs of a node as their projects publish them, for a mirror. */
export async function makeMirror(directory: string, snap: string): Promise<void> {
  const { programs } = await readManifest(resolve(import.meta.dirname, "../../../packaging/upstream/components.yaml"));
  for (const program of programs.filter(({ optional }) => !optional)) await publish(program, directory, snap);
}

async function publish({ files, release }: Program, mirror: string, snap: string): Promise<void> {
  if (release === undefined) return;
  const { url, checksum, archivePath, version } = release;
  const fill = (template: string, file: string) => fillTemplate(template, { version, arch, file: basename(file) });
  const place = (template: string, file: string) => join(mirror, fill(template, file).replace("https://", ""));
  const scratch = await mkdtemp(join(mirror, "archive-"));
  const downloads = new Map<string, string>();
  for (const file of files) {
    const download = place(url, file);
    const target = archivePath === undefined ? download : join(scratch, fill(archivePath, file));
    await mkdir(dirname(target), { recursive: true });
    await copyFile(await realpath(join(snap, "bin", file)), target);
    downloads.set(download, place(checksum, file));
  }
  for (const [download, sum] of downloads) {
    if (archivePath !== undefined) {
      await mkdir(dirname(download), { recursive: true });
      // With "./" in the names of its members, if the archive of the project has it.
      const members = archivePath.startsWith("./") ? ["."] : await readdir(scratch);
      await execa("tar", ["--use-compress-program", "gzip -1", "-cf", download, "-C", scratch, ...members]);
    }
    const hash = createHash("sha256");
    await pipeline(createReadStream(download), hash);
    await writeFile(sum, `${hash.digest("hex")}  ${basename(download)}\n`);
  }
  await rm(scratch, { recursive: true });
}

import { mkdir, mkdtempDisposable, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { describe, expect, test } from "vitest";
import { writeTar } from "../../../../../../packaging/upstream/images/tar.ts";
import { readTar } from "../../../../src/subsystems/images/read-tar.ts";

const archiveOf = (files: Readonly<Record<string, string>>): Buffer =>
  writeTar(
    Object.entries(files).map(([path, text]) => ({ kind: "file", path, mode: 0o644, content: Buffer.from(text) })),
  );

async function* chunksOf(content: Uint8Array, size: number): AsyncIterable<Buffer> {
  for (let at = 0; at < content.length; at += size) yield Buffer.from(content.subarray(at, at + size));
}

const whole = archiveOf({ layer: "x".repeat(40_000), empty: "", "index.json": "first" });
const withoutMarker = whole.subarray(0, -1024);

describe.each([100, 512, 1024 ** 2])("readTar with chunks of %i bytes", (size) => {
  const read = async (content: Uint8Array) =>
    Object.fromEntries(await readTar(chunksOf(content, size), ["index.json", "empty"]));

  test.each([
    ["a whole archive", whole],
    ["an archive without an end marker", withoutMarker],
    ["an archive that ends within its end marker", whole.subarray(0, -100)],
    ["an archive with other data after it", Buffer.concat([whole, Buffer.alloc(3000, "signature")])],
    ["only the first of two concatenated archives", Buffer.concat([whole, archiveOf({ "index.json": "second" })])],
  ])("reads %s", async (_what, content) => {
    expect(await read(content)).toEqual({ empty: "", "index.json": "first" });
  });

  test.each([
    ["a short text", Buffer.from("hello"), "it is not a tar archive"],
    ["empty blocks before an archive", Buffer.concat([Buffer.alloc(1024), whole]), "it is not a tar archive"],
    ["an end within a file", whole.subarray(0, 20_000), "it ends early. Copy it again"],
    ["an end within a header", withoutMarker.subarray(0, -700), "it ends early. Copy it again"],
    ["an end within the padding", withoutMarker.subarray(0, -100), "it ends early. Copy it again"],
    ["a damaged header", Buffer.concat([withoutMarker, Buffer.alloc(512, "?")]), "it is damaged"],
  ])("rejects %s", async (_what, content, message) => {
    await expect(read(content)).rejects.toMatchObject({ message });
  });
});

describe("readTar", () => {
  test.each(["gnu", "posix", "ustar", "v7"])("reads the format %s of GNU tar", async (format) => {
    await using directory = await mkdtempDisposable(join(tmpdir(), "k8sd-tar-"));
    const folder = format === "v7" ? "blobs" : "b".repeat(120);
    await mkdir(join(directory.path, folder));
    await writeFile(join(directory.path, folder, "config"), "long");
    await writeFile(join(directory.path, "index.json"), "short");
    const args = ["-c", `--format=${format}`, "-C", directory.path, `./${folder}/config`, "./index.json"];
    const { stdout } = await execa("tar", args, { encoding: "buffer" });
    const files = await readTar(chunksOf(stdout, 700), ["index.json", `${folder}/config`]);
    expect([...files.values()]).toEqual(["long", "short"]);
  });

  test("passes over a file of 9 GiB, whose size only a pax header can give", async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), "k8sd-tar-"));
    const mebibytes = 9 * 1024;
    await writeFile(join(directory.path, "layer"), "");
    await truncate(join(directory.path, "layer"), mebibytes * 1024 ** 2);
    const headers = await execa("sh", ["-c", "tar -c --format=posix layer | head -c 1536"], {
      cwd: directory.path,
      encoding: "buffer",
    });
    async function* source() {
      yield Buffer.from(headers.stdout);
      const zeros = Buffer.alloc(1024 ** 2);
      for (let count = 0; count < mebibytes; count++) yield zeros;
      yield whole;
    }
    expect([...(await readTar(source(), ["index.json"])).values()]).toEqual(["first"]);
  });

  test("leaves out a wanted file of more than 16 MiB", async () => {
    const large = archiveOf({ "index.json": "x".repeat(16 * 1024 ** 2 + 1) });
    expect((await readTar(chunksOf(large, 1024 ** 2), ["index.json"])).size).toBe(0);
  });

  test("passes on the error of a cancelled source", async () => {
    const cancelled = new Error("cancelled");
    async function* source() {
      yield whole.subarray(0, 2000);
      throw cancelled;
    }
    await expect(readTar(source(), [])).rejects.toBe(cancelled);
  });
});

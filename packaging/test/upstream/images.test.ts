import { createHash } from "node:crypto";
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { makeImages, testPage, webFiles } from "../../upstream/images/make-images.ts";
import { pauseImage, webImage } from "../../upstream/images/names.ts";
import { makeImage } from "../../upstream/images/oci.ts";
import { writeTar } from "../../upstream/images/tar.ts";
import { runCommand } from "../../upstream/run-command.ts";
import { aContext, temporaryDirectory, writeScript } from "./support.ts";

const signal = new AbortController().signal;
const sha256 = (content: Uint8Array): string => `sha256:${createHash("sha256").update(content).digest("hex")}`;
const options = {
  name: "localhost/test/web:7",
  architecture: "amd64",
  files: webFiles(Buffer.from("not really busybox"), ["sh", "ls", "busybox"]),
  entrypoint: ["/bin/httpd"],
  ports: [80],
};

async function unpack(archive: string, into: string): Promise<void> {
  await mkdir(into);
  await runCommand({ program: "tar", args: ["-xf", archive, "-C", into], signal, deadlineMs: 10_000 });
}

async function readJson(path: string): Promise<unknown> {
  return JSON.parse(await readFile(path, "utf8"));
}

describe("writeTar", () => {
  it("writes names, modes, links and contents as tar reads them", async () => {
    await using directory = await temporaryDirectory();
    const archive = join(directory.path, "a.tar");
    await writeFile(
      archive,
      writeTar([
        { kind: "directory", path: "tmp", mode: 0o1777 },
        { kind: "file", path: "tmp/exact", mode: 0o640, content: Buffer.alloc(512, "x") },
        { kind: "file", path: "tmp/empty", mode: 0o755, content: Buffer.alloc(0) },
        { kind: "link", path: "tmp/link", target: "exact" },
      ]),
    );
    const args = ["--numeric-owner", "--utc", "-tvf", archive];
    const listed = await runCommand({ program: "tar", args, signal, deadlineMs: 10_000, env: { LC_ALL: "C" } });
    expect(listed.split("\n").map((line) => line.replaceAll(/ +/g, " "))).toEqual([
      "drwxrwxrwt 0/0 0 1970-01-01 00:00 tmp/",
      "-rw-r----- 0/0 512 1970-01-01 00:00 tmp/exact",
      "-rwxr-xr-x 0/0 0 1970-01-01 00:00 tmp/empty",
      "lrwxrwxrwx 0/0 0 1970-01-01 00:00 tmp/link -> exact",
    ]);
  });

  it("rejects a name that is too long", () => {
    expect(() => writeTar([{ kind: "directory", path: "d".repeat(100), mode: 0o755 }])).toThrow("too long");
  });
});

describe("makeImage", () => {
  it("returns the same bytes for the same content, and another digest for other content", () => {
    expect(makeImage(options).archive.equals(makeImage(options).archive)).toBe(true);
    const other = { ...options, files: webFiles(Buffer.from("another busybox"), ["sh"]) };
    expect(makeImage(other).digest).not.toBe(makeImage(options).digest);
  });

  it("writes an OCI layout with correct digests and sizes", async () => {
    await using directory = await temporaryDirectory();
    const image = makeImage(options);
    await writeFile(join(directory.path, "image.tar"), image.archive);
    const layout = join(directory.path, "layout");
    await unpack(join(directory.path, "image.tar"), layout);
    expect(await readJson(join(layout, "oci-layout"))).toEqual({ imageLayoutVersion: "1.0.0" });
    for (const name of await readdir(join(layout, "blobs", "sha256"))) {
      expect(sha256(await readFile(join(layout, "blobs", "sha256", name)))).toBe(`sha256:${name}`);
    }
    const blob = (digest: string): Promise<Buffer> => readFile(join(layout, "blobs", "sha256", digest.slice(7)));
    const manifest = JSON.parse((await blob(image.digest)).toString());
    expect(await readJson(join(layout, "index.json"))).toMatchObject({
      manifests: [
        {
          digest: image.digest,
          size: (await blob(image.digest)).length,
          annotations: {
            "io.containerd.image.name": "localhost/test/web:7",
            "org.opencontainers.image.ref.name": "7",
          },
        },
      ],
    });
    const [layer] = manifest.layers;
    const packed = await blob(layer.digest);
    expect(layer.size).toBe(packed.length);
    const config = JSON.parse((await blob(manifest.config.digest)).toString());
    expect(manifest.config.size).toBe((await blob(manifest.config.digest)).length);
    expect(config.rootfs.diff_ids).toEqual([sha256(gunzipSync(packed))]);
    expect(config.config).toEqual({
      Env: ["PATH=/bin"],
      Entrypoint: ["/bin/httpd"],
      WorkingDir: "/",
      ExposedPorts: { "80/tcp": {} },
    });
    await writeFile(join(directory.path, "layer.tar"), gunzipSync(packed));
    await unpack(join(directory.path, "layer.tar"), join(directory.path, "root"));
    expect(await readFile(join(directory.path, "root", "www", "index.html"), "utf8")).toBe(testPage);
    expect(await readFile(join(directory.path, "root", "bin", "sh"), "utf8")).toBe("not really busybox");
  });
});

describe("makeImages", () => {
  it("creates a pause image and a busybox web image, reproducibly", async () => {
    await using directory = await temporaryDirectory();
    const busybox = join(directory.path, "busybox");
    await writeScript(busybox, "echo sh; echo httpd");
    const context = await aContext(directory.path);
    const first = await makeImages(context, { run: runCommand, busybox });
    expect(first.images.map(({ name, archive }) => [name, archive])).toEqual([
      [pauseImage, "images/pause.tar"],
      [webImage, "images/web.tar"],
    ]);
    // The compiler must be deterministic too.
    expect((await makeImages(context, { run: runCommand, busybox })).images).toEqual(first.images);
  });
});

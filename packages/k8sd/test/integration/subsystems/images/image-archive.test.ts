import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { makeImage } from "../../../../../../packaging/upstream/images/oci.ts";
import { type TarEntry, writeTar } from "../../../../../../packaging/upstream/images/tar.ts";
import { readImageArchive } from "../../../../src/subsystems/images/image-archive.ts";

const file = (path: string, content: unknown): TarEntry => ({
  kind: "file",
  path,
  mode: 0o644,
  content: Buffer.from(typeof content === "string" ? content : JSON.stringify(content)),
});
const layer = file("0a1b/layer.tar", "x".repeat(3_000_000));
const docker = (...tags: readonly (readonly string[] | null)[]) =>
  writeTar([
    layer,
    file(
      "manifest.json",
      tags.map((RepoTags) => ({ Config: "c.json", RepoTags, Layers: [] })),
    ),
  ]);
const oci = (annotations?: object) =>
  writeTar([file("index.json", { manifests: [{ digest: "sha256:1", annotations }] }), layer]);
const containerd = makeImage({ name: "registry.test/web:2", architecture: "amd64", files: [], entrypoint: ["/web"] });

let directory: string;
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "k8sd-archives-"));
});
afterAll(() => rm(directory, { recursive: true }));

async function read(content: Uint8Array) {
  const path = join(directory, "images.tar");
  await writeFile(path, content);
  return readImageArchive(path, AbortSignal.timeout(60_000));
}

describe("reads the names in an archive", () => {
  test.each([
    [
      "of docker",
      docker(["web:2", "registry.test:5000/a/b"], ["docker.io/team/c:3"]),
      ["docker.io/library/web:2", "docker.io/team/c:3", "registry.test:5000/a/b:latest"],
    ],
    ["that gzip compressed", gzipSync(docker(["web:2"])), ["docker.io/library/web:2"]],
    ["that zstd compressed", zstdCompressSync(docker(["web:2"])), ["docker.io/library/web:2"]],
    ["of containerd", containerd.archive, ["registry.test/web:2"]],
    ["of another OCI tool", oci({ "org.opencontainers.image.ref.name": "localhost/web:2" }), ["localhost/web:2"]],
  ])("%s", async (_what, content, images) => {
    expect(await read(content)).toMatchObject({ images, bytes: content.length });
  });
});

test("reads the architectures of the images that an archive contains", async () => {
  const config = (os: string, architecture: string) =>
    file(`blobs/sha256/${os}${architecture}`, { os, architecture, rootfs: {} });
  const left = file("blobs/sha256/list", { manifests: [{ platform: { os: "linux", architecture: "s390x" } }] });
  const configs = [config("linux", "arm64"), config("unknown", "unknown"), config("windows", "amd64")];
  const archive = writeTar([...configs, left, file("broken", "{"), file("manifest.json", [{ RepoTags: ["web:2"] }])]);
  expect((await read(archive)).architectures).toEqual(["arm64", "windows/amd64"]);
});

describe("refuses with the reason", () => {
  const whole = docker(["web:2"]);
  test.each([
    ["an empty file", Buffer.alloc(0), "it is empty"],
    ["a text", Buffer.from("hello\n".repeat(1000)), "it is not a tar archive"],
    ["the files of a container", writeTar([file("etc/passwd", "root")]), "it contains no image"],
    ["a layout inside a directory", writeTar([file("web/index.json", "{}")]), "tar -C DIRECTORY"],
    ["an archive that ends early", whole.subarray(0, 1_000_000), "it ends early. Copy it again"],
    [
      "a compressed archive that ends early",
      gzipSync(whole).subarray(0, 2_000),
      "it is damaged: unexpected end of file",
    ],
    ["an image that was saved by its ID", docker(null), "its images have no names"],
    ["an OCI image without a name", oci(), "its images have no names"],
    ["an image with an impossible name", docker(["web\u001b[2J:2"]), "the invalid name"],
    [
      "an OCI image with only a tag",
      oci({ "org.opencontainers.image.ref.name": "2" }),
      'the incomplete name "2". Save it as REGISTRY/NAME:2',
    ],
    [
      "an OCI image with a short name",
      oci({ "org.opencontainers.image.ref.name": "web:2" }),
      "Save it as docker.io/library/web:2",
    ],
  ])("%s", async (_what, content, reason) => {
    await expect(read(content)).rejects.toMatchObject({ kind: "invalid", message: expect.stringContaining(reason) });
  });
});

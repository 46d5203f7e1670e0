import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { open } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { createGunzip, createZstdDecompress } from "node:zlib";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { z } from "zod";
import { readTar, TarError, type TarFiles } from "./read-tar.ts";

export interface ArchiveContent {
  /** SHA-256 of the file, lower case hex. */
  readonly id: string;
  readonly bytes: number;
  /** Full names with tags. */
  readonly images: readonly string[];
  /** Such as `arm64`, or `windows/amd64` for another system. */
  readonly architectures: readonly string[];
}

/** `docker save` writes the first, every OCI archive the second. New versions of docker write both. */
const dockerManifest = z.array(z.object({ RepoTags: z.array(z.string()).nullish() }));
const ociIndex = z.object({
  manifests: z.array(z.object({ annotations: z.record(z.string(), z.string()).nullish() })),
});
const imageConfig = z.object({
  architecture: z.string().regex(/^\w{1,32}$/),
  os: z.string().regex(/^\w{1,32}$/),
  rootfs: z.object({}),
});
const [dockerFile, ociFile] = ["manifest.json", "index.json"];
const readBytes = 1024 * 1024;
/** containerd refuses others, on every node. */
const validName = /^[\w.:[\]-]+(\/[a-z0-9._-]+)+(:[\w.-]+)?(@[\w.+-]+:[0-9a-f]+)?$/;

/**
 * Reads an archive of docker, containerd or another tool for OCI images to its end.
 * @throws AppError "invalid" with the reason when nodes could not use its images
 */
export async function readImageArchive(
  path: string,
  signal: AbortSignal,
  tell: (bytes: number) => void = () => {},
): Promise<ArchiveContent> {
  const hash = createHash("sha256");
  let bytes = 0;
  async function* counted(source: AsyncIterable<Buffer>) {
    for await (const part of source) {
      hash.update(part);
      bytes += part.length;
      tell(bytes);
      yield part;
    }
  }
  let files: TarFiles = new Map();
  // From the configurations that are there, because an index also names platforms that were left out.
  const architectures = new Set<string>();
  const read = async (source: AsyncIterable<Buffer>): Promise<void> => {
    files = await readTar(source, [dockerFile, ociFile], (text) => {
      const architecture = architectureIn(text);
      if (architecture !== undefined) architectures.add(architecture);
    });
  };
  const unpack = await decompressorOf(path);
  // Last, because only the pipeline handles its errors.
  const file = createReadStream(path, { highWaterMark: readBytes });
  try {
    if (unpack === undefined) await pipeline(file, counted, read, { signal });
    else await pipeline(file, counted, unpack, read, { signal });
  } catch (error) {
    signal.throwIfAborted();
    throw refused(path, error instanceof TarError ? error.message : `it is damaged: ${errorText(error)}`, error);
  }
  return { id: hash.digest("hex"), bytes, images: imagesIn(path, files), architectures: [...architectures].sort() };
}

function architectureIn(text: string): string | undefined {
  try {
    const { architecture, os } = imageConfig.parse(JSON.parse(text));
    // An attestation looks like an image of an unknown platform.
    if (architecture === "unknown") return undefined;
    return os === "linux" ? architecture : `${os}/${architecture}`;
  } catch {
    // It is another file than an image's configuration.
    return undefined;
  }
}

async function decompressorOf(path: string) {
  const handle = await open(path).catch((error: unknown) => {
    throw refused(path, errorText(error), error);
  });
  try {
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(4), 0, 4, 0).catch((error: unknown) => {
      throw refused(path, errorText(error), error);
    });
    if (bytesRead === 0) throw refused(path, "it is empty");
    if (buffer.readUInt16BE(0) === 0x1f8b) return createGunzip();
    return buffer.readUInt32LE(0) === 0xfd2fb528 ? createZstdDecompress() : undefined;
  } finally {
    await handle.close();
  }
}

function imagesIn(path: string, files: TarFiles): readonly string[] {
  const [docker, oci] = [files.get(dockerFile), files.get(ociFile)];
  if (docker === undefined && oci === undefined) {
    const tools = "'docker save NAME' and 'ctr image export' write image archives";
    const layout = "To pack an OCI layout, run 'tar -C DIRECTORY -cf FILE .'";
    throw refused(
      path,
      `it contains no image: there is no ${ociFile} or ${dockerFile} at its top. ${tools}. ${layout}`,
    );
  }
  // containerd reads the index when there are both.
  const names = oci === undefined ? dockerNames(path, docker ?? "") : ociNames(path, oci);
  if (names.length === 0) throw refused(path, "its images have no names. Save them by their names, not by their IDs");
  const wrong = names.find((name) => !validName.test(name));
  if (wrong !== undefined) throw refused(path, `its image has the invalid name ${JSON.stringify(wrong)}`);
  return [...new Set(names)].sort();
}

function dockerNames(path: string, text: string): readonly string[] {
  const images = parsed(path, dockerFile, dockerManifest, text);
  return images.flatMap(({ RepoTags }) => RepoTags ?? []).map(fullName);
}

function ociNames(path: string, text: string): readonly string[] {
  const { manifests } = parsed(path, ociFile, ociIndex, text);
  return manifests.flatMap(({ annotations }) => {
    const name = annotations?.["io.containerd.image.name"] ?? annotations?.["org.opencontainers.image.ref.name"];
    if (name === undefined) return [];
    // containerd keeps these names as they are, and kubelet asks for full ones.
    if (name === fullName(name)) return [name];
    const wanted = name.includes("/") || name.includes(":") ? fullName(name) : `REGISTRY/NAME:${name}`;
    throw refused(path, `its image has the incomplete name ${JSON.stringify(name)}. Save it as ${wanted}`);
  });
}

/** `web` → `docker.io/library/web:latest` */
function fullName(name: string): string {
  const [first = "", ...rest] = name.split("/");
  const hasRegistry = rest.length > 0 && (/[.:]/.test(first) || first === "localhost");
  const path = hasRegistry ? name : `docker.io/${rest.length === 0 ? "library/" : ""}${name}`;
  return /[:@][^/]*$/.test(path) ? path : `${path}:latest`;
}

function parsed<T>(path: string, file: string, schema: z.ZodType<T>, text: string): T {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    throw refused(path, `it has no valid ${file}`);
  }
}

function refused(path: string, reason: string, cause?: unknown): AppError {
  return new AppError("invalid", `cannot import ${path}: ${reason}`, cause === undefined ? {} : { cause });
}

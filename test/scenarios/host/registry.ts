import { readFile } from "node:fs/promises";
import { createServer } from "node:https";
import { join } from "node:path";

/**
 * A registry with one image, from an unpacked OCI archive. Runs as a program in a test host: DIRECTORY PORT USER:PASSWORD. The
 * directory also has its certificate and key.
 */
const [directory = "", port = "", credentials = ""] = process.argv.slice(2);
const file = (name: string): Promise<Buffer> => readFile(join(directory, name));

interface Descriptor {
  readonly digest: string;
  readonly mediaType: string;
}

const server = createServer({ cert: await file("tls.crt"), key: await file("tls.key") }, async (request, response) => {
  console.log(`${request.method} ${request.url}`);
  if (request.headers.authorization !== `Basic ${Buffer.from(credentials).toString("base64")}`) {
    return response.writeHead(401, { "www-authenticate": 'Basic realm="registry"' }).end();
  }
  const [, kind, name = ""] = /\/(manifests|blobs)\/([^?]+)/.exec(request.url ?? "") ?? [];
  if (kind === undefined) return response.writeHead(200).end("{}");
  const index = JSON.parse((await file("index.json")).toString()) as { readonly manifests: readonly Descriptor[] };
  const [manifest] = index.manifests;
  if (manifest === undefined) return response.writeHead(404).end();
  const digest = name.startsWith("sha256:") ? name : manifest.digest;
  const content = await file(`blobs/${digest.replace(":", "/")}`);
  const type = kind === "manifests" ? manifest.mediaType : "application/octet-stream";
  response.writeHead(200, {
    "content-type": type,
    "content-length": content.length,
    "docker-content-digest": digest,
  });
  return response.end(request.method === "HEAD" ? undefined : content);
});
server.listen(Number(port));

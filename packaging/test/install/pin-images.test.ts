import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, test } from "vitest";
import { featureImages } from "../../../packages/k8sd/src/core/components/feature-images.ts";
import { withDigests } from "../../../packages/k8sd/src/core/components/image-digests.ts";
import { pinImages } from "../../stage/pin-images.ts";

const digestOf = (path: string) => `sha256:${createHash("sha256").update(path).digest("hex")}`;
const index = "application/vnd.oci.image.index.v1+json";

/** Pins the images with registries of which one wants a token for each repository. */
async function pin(change: (path: string) => { status?: number; type?: string } = () => ({})) {
  await using server = createServer(({ url = "", headers }, response) => {
    const { pathname, searchParams } = new URL(url, origin);
    if (pathname === "/token") return void response.end(JSON.stringify({ token: searchParams.get("scope") }));
    const scope = `repository:${/\/v2\/(.*)\/manifests/.exec(url)?.[1]}:pull`;
    if (url.startsWith("/docker.io/") && headers.authorization !== `Bearer ${scope}`) {
      const challenge = `Bearer realm="${origin}/token",service="registry",scope="${scope}"`;
      return void response.writeHead(401, { "www-authenticate": challenge }).end();
    }
    const { status = 200, type = index } = change(url);
    response.writeHead(status, { "content-type": type, "docker-content-digest": digestOf(url) }).end();
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const lines: string[] = [];
  const files = await pinImages(
    (line) => lines.push(line),
    (registry) => `${origin}/${registry}`,
  );
  server.closeAllConnections();
  return { files, lines };
}

test("a package gets the digest of each feature's image", async () => {
  const { files, lines } = await pin();
  expect(lines).toEqual([]);
  expect(files).toEqual([{ to: "manifests/image-digests.json", content: expect.any(String) }]);
  const digests = JSON.parse((files[0] as { content: string }).content);
  expect(Object.keys(digests)).toEqual(Object.values(featureImages));
  const { busybox } = featureImages;
  const digest = digestOf(`/docker.io/v2/library/busybox/manifests/${busybox.split(":")[1]}`);
  expect(withDigests(`image: "${busybox}"\n`, digests)).toBe(`image: "${busybox}@${digest}"\n`);
  const others = `${busybox}-musl mirror.example/${busybox} ${busybox}@sha256:0a`;
  expect(withDigests(others, digests)).toBe(others);
});

test.each([
  [{ status: 404 }, "the registry answered 404"],
  [{ type: "application/vnd.oci.image.manifest.v1+json" }, "the registry has no index of its architectures"],
])("a package uses tags after the answer %j", async (answer, reason) => {
  expect(await pin((path) => (path.includes("/speaker/") ? answer : {}))).toEqual({
    files: [],
    lines: [`The package names images by tag: cannot get the digest of ${featureImages["metallb-speaker"]}: ${reason}`],
  });
});

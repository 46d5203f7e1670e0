import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { makeImage } from "./images/oci.ts";
import { type MadeImage, writeImage } from "./images/write-image.ts";
import type { Obtained, SourceContext } from "./sources/source.ts";

/** The entry in packaging/upstream/components.yaml. */
export const gatewayConformance = "gateway-conformance";

const name = "registry.k8s.io/gateway-api/echo-basic:v1.5.1";
const alsoNamed = [
  "registry.k8s.io/gateway-api/echo-basic:v1.6.0-dev.2",
  "registry.k8s.io/gateway-api/echo-basic:v1.6.0-dev.3",
  // A stand-in: the suite waits for this Pod, but only its tests of UDP routes use it.
  "registry.k8s.io/coredns/coredns:v1.12.2",
];

/**
 * Writes `images/echo.tar` below the tree: the server of the Gateway API's conformance suite, under the names that the suite asks for.
 * @param tree of the part with the suite
 */
export async function makeEchoImage(
  tree: string,
  context: SourceContext,
): Promise<Obtained & { readonly images: readonly MadeImage[] }> {
  const content = await readFile(join(tree, "bin", gatewayConformance, "echo-basic"));
  const image = makeImage({
    name,
    alsoNamed,
    architecture: context.architecture,
    files: [{ kind: "file", path: "echo-basic", mode: 0o755, content }],
    entrypoint: ["/echo-basic"],
  });
  return { version: "1", detail: name, images: [await writeImage(context.tree, "echo.tar", name, image)] };
}

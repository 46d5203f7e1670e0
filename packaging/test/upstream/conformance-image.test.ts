import { mkdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { makeConformanceImage } from "../../upstream/conformance-image.ts";
import { runCommand } from "../../upstream/run-command.ts";
import { aContext, temporaryDirectory, writeScript } from "./support.ts";

const signal = new AbortController().signal;
const repository = join(import.meta.dirname, "../../..");

async function tar(...args: string[]): Promise<string> {
  return runCommand({ program: "tar", args, signal, deadlineMs: 10_000 });
}

test("makes one image with all tools in /bin, under each public name that the tests ask for", async () => {
  await using directory = await temporaryDirectory();
  const folder = join(directory.path, "bin", "conformance");
  const root = join(folder, "root");
  const asked = ["registry.k8s.io/pause:3", "registry.k8s.io/e2e-test-images/agnhost:2", "registry.k8s.io/etcd:3"];
  await writeScript(join(folder, "e2e.test"), `printf '%s\\n' ${asked.join(" ")}`);
  await writeScript(join(folder, "agnhost"), "");
  await writeScript(join(root, "bin", "busybox"), "echo sh; echo ls; echo dig");
  await writeScript(join(root, "usr", "bin", "dig"), "");
  await mkdir(join(root, "usr", "lib", "machine"), { recursive: true });
  await writeFile(join(root, "usr", "lib", "machine", "libdns.so.1.2"), "");
  await symlink("libdns.so.1.2", join(root, "usr", "lib", "machine", "libdns.so.1"));

  const context = await aContext(directory.path);
  const made = await makeConformanceImage(
    [directory.path, directory.path],
    context,
    { repository },
    { run: runCommand },
  );

  const archive = join(context.tree, made.images[0]?.archive ?? "");
  const index = JSON.parse(await tar("-xOf", archive, "index.json"));
  expect(
    index.manifests.map(
      (each: { annotations: Record<string, string> }) => each.annotations["io.containerd.image.name"],
    ),
  ).toEqual(["registry.k8s.io/e2e-test-images/agnhost:2", "registry.k8s.io/pause:3"]);
  const manifest = JSON.parse(await tar("-xOf", archive, `blobs/sha256/${index.manifests[0].digest.slice(7)}`));
  await tar("-xf", archive, "-C", directory.path);
  const layer = join(directory.path, "blobs", "sha256", manifest.layers[0].digest.slice(7));
  const files = (await tar("-tzf", layer)).split("\n");
  for (const file of ["agnhost", "bin/dig", "bin/sh", "bin/ls", "usr/lib/machine/libdns.so.1", "localhost.crt"]) {
    expect(files.filter((each) => each === file)).toEqual([file]);
  }
});

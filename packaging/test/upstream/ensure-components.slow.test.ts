import { mkdir, readdir, readFile, utimes, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { featureImages } from "@k8sd/k8sd/core/components/feature-images.ts";
import { execa } from "execa";
import { describe, expect, it } from "vitest";
import { ensureComponents } from "../../upstream/ensure-components.ts";
import { pauseImage, webImage } from "../../upstream/images/names.ts";
import { readManifest } from "../../upstream/manifest.ts";
import { temporaryDirectory, writeScript } from "./support.ts";

/** Creates a user's folder with all programs, types and a host layer, so that the test needs no network and no build. */
async function fillFolder(folder: string): Promise<void> {
  const manifest = await readManifest(join(import.meta.dirname, "../../upstream/components.yaml"));
  for (const file of manifest.programs.flatMap((program) => program.files)) {
    await writeScript(join(folder, basename(file)), `echo ${basename(file)} 9.9`);
  }
  for (const file of manifest.hostLayer.files) await writeScript(join(folder, "usr", file), "echo sh; echo httpd");
  await mkdir(join(folder, "manifests"));
  for (const { name } of manifest.typeDefinitions.modules) {
    await writeFile(join(folder, "manifests", `${name}.json`), `{"kind":"List","items":["${name}"]}`);
  }
}

describe("ensureComponents", () => {
  it("provides programs, host layer and images; reuses them, and replaces only a changed program", async () => {
    await using directory = await temporaryDirectory();
    const from = join(directory.path, "folder");
    await fillFolder(from);
    const lines: string[] = [];
    const options = {
      from,
      cache: join(directory.path, "cache"),
      testHosts: true,
      report: (line: string) => lines.push(line),
    };

    const cold = await ensureComponents(options);
    expect(cold.programs.map((program) => program.source)).not.toContain("debian");
    expect(await readFile(join(cold.bin, "kubelet"), "utf8")).toContain("echo kubelet 9.9");
    expect(await readFile(join(cold.cni, "bridge"), "utf8")).toContain("echo bridge 9.9");
    expect(await readFile(join(cold.usr, "sbin", "iptables"), "utf8")).toContain("httpd");
    expect(cold.images.map((image) => image.name)).toEqual([pauseImage, webImage]);
    for (const image of cold.images) expect((await readFile(image.archive)).length).toBeGreaterThan(1024);
    expect(await readFile(join(cold.root, "manifests", "metallb.json"), "utf8")).toContain("metallb");
    expect(lines).toContainEqual(expect.stringMatching(/^kubectl: kubectl 9\.9 from folder .* in \d+\.\d s$/));

    lines.length = 0;
    expect(await ensureComponents(options)).toEqual(cold);
    expect(lines).toEqual([]);

    await writeScript(join(from, "kubectl"), "echo kubectl 10");
    await utimes(join(from, "kubectl"), 1, 1);
    const changed = await ensureComponents(options);
    expect(changed.root).not.toBe(cold.root);
    expect(await readFile(join(changed.bin, "kubectl"), "utf8")).toContain("kubectl 10");
    expect(lines.filter((line) => !line.endsWith("in the cache"))).toEqual([
      expect.stringMatching(/^kubectl: kubectl 10/),
    ]);
  });

  it("gets only what a package contains, unless test hosts are asked for", async () => {
    await using directory = await temporaryDirectory();
    const from = join(directory.path, "folder");
    await fillFolder(from);
    const env = { K8SD_COMPONENTS_DIR: from, XDG_CACHE_HOME: directory.path };
    // The command of snapcraft.yaml. The archive and the snap call ensureComponents with the same defaults.
    const main = join(import.meta.dirname, "../../upstream/main.ts");
    const { stdout } = await execa(process.execPath, ["-C", "source", main], { env, lines: true });
    expect((await readdir(stdout.at(-1) ?? "")).toSorted()).toEqual(["bin", "manifests", "record.json"]);
    const parts = await readdir(join(directory.path, "k8sd/parts"));
    expect(parts.map((part) => part.replace(/-\w+$/, "")).toSorted()).toEqual([
      "cni-plugins",
      "containerd",
      "etcd",
      "kubectl",
      "kubernetes",
      "runc",
      "type-definitions",
    ]);
    // Tests find their host layer by this link.
    expect(await readdir(join(directory.path, "k8sd"))).not.toContain("current");
  });

  it("gets each part once for parallel calls", async () => {
    await using directory = await temporaryDirectory();
    const from = join(directory.path, "folder");
    await fillFolder(from);
    const made: string[] = [];
    const report = (line: string): void => {
      if (line.includes(" from folder ")) made.push(line.slice(0, line.indexOf(":")));
    };
    const options = { from, cache: join(directory.path, "cache"), report };
    const [first, second] = await Promise.all([ensureComponents(options), ensureComponents(options)]);
    expect(second).toEqual(first);
    expect(new Set(made).size).toBe(made.length);
  });

  it("adds an optional program on request", async () => {
    await using directory = await temporaryDirectory();
    const from = join(directory.path, "folder");
    await fillFolder(from);
    const options = { from, cache: join(directory.path, "cache"), report: () => undefined };
    const { bin } = await ensureComponents({ ...options, also: ["coredns"] });
    expect(await readFile(join(bin, "features", "coredns"), "utf8")).toContain("echo coredns 9.9");
    await expect(ensureComponents({ ...options, also: ["etcd-2"] })).rejects.toThrow("cannot get etcd-2");
  });

  it("puts a requested version in the place of the default one", async () => {
    await using directory = await temporaryDirectory();
    const from = join(directory.path, "folder");
    await fillFolder(from);
    const options = { from, cache: join(directory.path, "cache"), report: () => undefined };
    const names = async (also: readonly string[]) =>
      (await ensureComponents({ ...options, also })).programs.map(({ name }) => name);
    expect(await names([])).toContain("kubernetes");
    const earlier = await names(["kubernetes-1.36"]);
    expect(earlier).toContain("kubernetes-1.36");
    expect(earlier).not.toContain("kubernetes");
  });

  it("adds images of features on request, without their programs", async () => {
    await using directory = await temporaryDirectory();
    const from = join(directory.path, "folder");
    await fillFolder(from);
    const options = { from, cache: join(directory.path, "cache"), report: () => undefined };
    const { bin, images } = await ensureComponents({ ...options, testHosts: true, images: ["coredns", "busybox"] });
    expect(images.map((image) => image.name)).toEqual([
      pauseImage,
      webImage,
      featureImages.coredns,
      featureImages.busybox,
    ]);
    for (const image of images) expect((await readFile(image.archive)).length).toBeGreaterThan(1024);
    expect(await readdir(bin)).not.toContain("features");
    expect((await ensureComponents({ ...options, testHosts: true })).images).toHaveLength(2);
  });

  it("rejects a missing folder before it downloads anything", async () => {
    const options = { from: "/no/such/folder", cache: "/no/such/cache", report: () => undefined };
    await expect(ensureComponents(options)).rejects.toThrow("cannot use the components folder /no/such/folder");
  });
});

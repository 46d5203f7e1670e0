import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { expect, test, vi } from "vitest";
import type { Run } from "../../../../src/core/host/run.ts";
import { createNotices } from "../../../../src/core/node/notices.ts";
import { importImages } from "../../../../src/subsystems/images/import-images.ts";
import { importLocalArchives } from "../../../../src/subsystems/images/import-local-archives.ts";
import { temporaryNode } from "../../core/components/support.ts";

const signal = AbortSignal.timeout(30_000);
const log = { info: () => {} };

/** A containerd whose images come from archives with the names of the images in them. */
function fakeCtr() {
  const images = new Map<string, string>();
  const imports: string[][] = [];
  const run: Run = async (argv) => {
    const verb = argv[argv.indexOf("image") + 1];
    if (verb === "import") {
      const archive = argv.at(-1) ?? "";
      const label = argv.find((each) => each.startsWith("k8sd.io/archive=")) ?? "";
      imports.push([...argv]);
      images.set(`${archive}:1`, label).set(`${archive}:2`, label);
    }
    const [, value] = /==(.*)$/.exec(argv.at(-1) ?? "") ?? [];
    const listed = [...images].flatMap(([name, label]) => (value === undefined || label.endsWith(value) ? [name] : []));
    return { exitCode: 0, stdout: listed.join("\n"), stderr: "" };
  };
  return { images, imports, run };
}

test("archives are imported once, pinned, and again when an image of them is missing or they change", async () => {
  await using node = await temporaryNode();
  const { paths } = node.spec();
  const { images, imports, run } = fakeCtr();
  const look = async (): Promise<readonly (string | undefined)[]> => {
    imports.length = 0;
    await importImages({ paths, run }, log, signal);
    return imports.map((argv) => argv.at(-1)?.replace(`${paths.images}/`, ""));
  };
  expect(await look()).toEqual([]);
  await mkdir(paths.images, { recursive: true });
  for (const name of ["a, b.tar", "c.tar.gz", "notes.txt"]) await writeFile(join(paths.images, name), name);
  expect(await look()).toEqual(["a, b.tar", "c.tar.gz"]);
  expect(imports[0]).toEqual([
    ...[join(paths.bin, "ctr"), "--address", paths.containerd.socket, "--namespace", "k8s.io", "image", "import"],
    ...["--label", "io.cri-containerd.image=managed", "--label", "io.cri-containerd.pinned=pinned"],
    ...["--label", expect.stringMatching(/^k8sd\.io\/archive=[0-9a-f]{32}$/), join(paths.images, "a, b.tar")],
  ]);
  expect(await look()).toEqual([]);
  images.delete(`${join(paths.images, "c.tar.gz")}:2`);
  expect(await look()).toEqual(["c.tar.gz"]);
  await writeFile(join(paths.images, "a, b.tar"), "newer");
  expect(await look()).toEqual(["a, b.tar"]);
  await writeFile(paths.importedImages, "{");
  expect(await look()).toEqual(["a, b.tar", "c.tar.gz"]);
});

test("images of the whole cluster also get the names by which kubelet finds a digest", async () => {
  await using node = await temporaryNode();
  const { paths } = node.spec();
  await mkdir(paths.sharedImages, { recursive: true });
  await writeFile(join(paths.sharedImages, "0a1b.tar"), "");
  const tagged: (readonly string[])[] = [];
  const run: Run = async (argv) => {
    if (argv.includes("tag")) tagged.push(argv.slice(argv.indexOf("tag")));
    const [image, type] = ["registry.test:5000/web:1", "application/vnd.oci.image.index.v1+json"];
    const table = `REF TYPE DIGEST SIZE\n${image}   ${type} sha256:0a 1.0 MiB\n`;
    const stdout = argv.includes("--quiet") || !argv.includes("list") ? "" : table;
    return { exitCode: 0, stdout, stderr: "" };
  };
  await importImages({ paths, run }, log, signal, { failed: new Map(), shared: new Map([["shared/0a1b.tar", 1]]) });
  const exact = "registry.test:5000/web@sha256:0a";
  expect(tagged).toEqual([["tag", "--local", "--force", "registry.test:5000/web:1", exact]]);
});

test("each tag comes from the latest shared archive, whatever arrives, goes or is repaired later", async () => {
  await using node = await temporaryNode();
  const { paths } = node.spec();
  /** The archive and its label by tag. An archive's text lists its tags. */
  const tags = new Map<string, { readonly archive: string; readonly label: string }>();
  let imports = 0;
  const run: Run = async (argv) => {
    const last = argv.at(-1) ?? "";
    if (argv.includes("import")) {
      imports += 1;
      const from = { archive: basename(last, ".tar"), label: argv.at(-2) ?? "" };
      for (const tag of (await readFile(last, "utf8")).split(" ")) tags.set(tag, from);
    }
    const [, value = ""] = last.split("==");
    const listed = [...tags].flatMap(([tag, { label }]) => (label.endsWith(value) ? [tag] : []));
    return { exitCode: 0, stdout: argv.includes("--quiet") ? listed.join("\n") : "", stderr: "" };
  };
  const webAfter = async (times?: Readonly<Record<string, number>>) => {
    const shared = times && { shared: new Map(Object.entries(times).map(([id, at]) => [`shared/${id}.tar`, at])) };
    imports = 0;
    await importImages({ paths, run }, log, signal, { failed: new Map(), ...shared });
    return [tags.get("web")?.archive, imports];
  };
  await mkdir(paths.sharedImages, { recursive: true });
  await writeFile(join(paths.sharedImages, "a.tar"), "web");
  expect(await webAfter()).toEqual([undefined, 0]);
  expect(await webAfter({ b: 1, a: 2 })).toEqual(["a", 1]);
  await writeFile(join(paths.sharedImages, "b.tar"), "web db");
  expect(await webAfter({ b: 1, a: 2 })).toEqual(["a", 2]);
  expect(await webAfter({ b: 1, a: 2 })).toEqual(["a", 0]);
  tags.delete("db");
  expect(await webAfter()).toEqual(["a", 2]);
  expect(await webAfter({ a: 2, b: 3 })).toEqual(["b", 1]);
  expect(await webAfter({ b: 3, a: 4 })).toEqual(["a", 1]);
  await rm(join(paths.sharedImages, "a.tar"));
  expect(await webAfter({ b: 3 })).toEqual(["b", 1]);
  await writeFile(join(paths.images, "own.tar"), "web");
  expect(await webAfter({ b: 3 })).toEqual(["own", 1]);
});

test("an import that a restart of containerd interrupted is repeated in the next pass", async () => {
  await using node = await temporaryNode();
  const { paths } = node.spec();
  const { socket } = paths.containerd;
  for (const directory of [paths.images, dirname(socket)]) await mkdir(directory, { recursive: true });
  for (const file of [join(paths.images, "a.tar"), socket]) await writeFile(file, "");
  const ctr = fakeCtr();
  const stopping: Run = async (argv, options) => {
    if (!argv.includes("import")) return ctr.run(argv, options);
    await rm(socket);
    throw new Error("connection reset");
  };
  const state = { failed: new Map() };
  await expect(importImages({ paths, run: stopping }, log, signal, state)).rejects.toThrow("a.tar: connection reset");
  await importImages({ paths, run: ctr.run }, log, signal, state);
  expect(ctr.imports).toHaveLength(1);
});

test("a damaged archive is named, does not hold up the others, and is tried again after ten minutes or a change", async () => {
  await using node = await temporaryNode();
  const spec = node.spec();
  const { images } = spec.paths;
  const ctr = fakeCtr();
  const tried: string[] = [];
  const run: Run = async (argv, options) => {
    const archive = argv.at(-1)?.replace(`${images}/`, "") ?? "";
    if (argv.includes("import")) tried.push(archive);
    if (argv.includes("import") && archive === "a.tar") throw new Error("unexpected EOF");
    return ctr.run(argv, options);
  };
  const notices = createNotices();
  const keeper = importLocalArchives(() => ({ spec }), { host: { run }, log, notices } as never);
  const look = async (): Promise<readonly string[]> => {
    tried.length = 0;
    await keeper.reconcile(signal).catch((error: Error) => tried.push(error.message));
    return [...tried];
  };
  await mkdir(images, { recursive: true });
  for (const name of ["a.tar", "b.tar"]) await writeFile(join(images, name), name);
  const problem = `cannot import all archives in ${images}: a.tar: unexpected EOF`;
  expect(await look()).toEqual(["a.tar", "b.tar", problem]);
  expect(await look()).toEqual([]);
  await writeFile(join(images, "a.tar"), "another");
  expect(await look()).toEqual(["a.tar", problem]);
  const later = Date.now() + 600_001;
  const clock = vi.spyOn(Date, "now").mockReturnValue(later);
  try {
    expect(await look()).toEqual(["a.tar", problem]);
    expect(await look()).toEqual([]);
  } finally {
    clock.mockRestore();
  }
  expect(notices.all()[0]?.message).toContain(`cannot import ${images}/a.tar: unexpected EOF`);
  await rm(join(images, "a.tar"));
  await look();
  expect(notices.all()).toEqual([]);
});

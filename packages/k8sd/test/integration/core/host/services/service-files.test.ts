import { mkdir, mkdtemp, readFile, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { createServiceFiles, type ServiceFiles } from "../../../../../src/core/host/services/service-files.ts";
import type { ServiceSpec } from "../../../../../src/core/host/services/service-manager.ts";

let base: string;
let files: ServiceFiles;
const at = (...parts: string[]): string => join(base, ...parts);

beforeEach(async () => {
  base = await mkdtemp(join(tmpdir(), "k8sd-service-files-"));
  files = createServiceFiles({ args: at("args"), appliedArgs: at("applied"), startedArgs: at("started") });
});
afterEach(() => rm(base, { recursive: true, force: true }));

const service = (over: Partial<ServiceSpec> = {}): ServiceSpec => ({
  name: "kubelet",
  description: "",
  program: "/bin/true",
  args: { "--a": "1", "--b": "2" },
  env: { PATH: "/bin" },
  files: [{ path: at("config"), content: "k8sd's", mode: 0o600 }],
  after: [],
  notifies: false,
  delegates: false,
  kill: "group",
  stopTimeoutSeconds: 1,
  ...over,
});
const argsText = (): Promise<string> => readFile(at("args/kubelet"), "utf8");

test("the encryption of Secrets stays after a rollback to a release that does not set it", async () => {
  const flag = "--encryption-provider-config";
  const encrypting = service({ args: { "--a": "1", "--new": "1", [flag]: "/keys.yaml" } });
  await files.apply(encrypting, "keep");
  await files.apply(service(), "keep");
  expect(await argsText()).not.toContain(flag);

  await files.apply(encrypting, "keep");
  // Earlier releases read only these fields.
  const { args, env, files: others } = JSON.parse(await readFile(at("applied/kubelet.json"), "utf8"));
  await writeFile(at("applied/kubelet.json"), JSON.stringify({ args, env, files: others }));
  await files.apply(service(), "keep");
  expect(await argsText()).toContain(flag);
  expect(await argsText()).not.toContain("--new");

  await files.apply(encrypting, "keep");
  await files.apply(service(), "keep");
  expect(await argsText()).not.toContain(flag);
});

describe("the user's changes", () => {
  test("stay and are reported, while other settings are updated", async () => {
    await files.apply(service(), "keep");
    await writeFile(at("args/kubelet"), '--a="9"\n--b="2"\n--mine="x"\n');
    await writeFile(at("config"), "by hand");
    const next = service({
      args: { "--a": "1", "--b": "3" },
      files: [{ path: at("config"), content: "newer", mode: 0o600 }],
    });
    expect(await files.preview(next, "keep")).toEqual({
      paths: [at("args/kubelet")],
      edits: [
        { name: "--a", ours: "1", theirs: "9" },
        { name: at("config"), ours: "newer", theirs: "by hand" },
      ],
    });
    expect(await files.apply(next, "keep")).toBe("changed");
    expect(await argsText()).toBe('--a="9"\n--b="3"\n--mine="x"\n');
    expect(await readFile(at("config"), "utf8")).toBe("by hand");
    expect(await files.apply(next, "keep")).toBe("unchanged");
  });

  test("include a further line of a flag above k8sd's own", async () => {
    await files.apply(service(), "keep");
    await writeFile(at("args/kubelet"), '--a="mine"\n--a="1"\n--b="2"\n');
    expect(await files.apply(service(), "keep")).toBe("unchanged");
    await files.apply(service({ args: { "--a": "1", "--b": "3" } }), "keep");
    expect(await argsText()).toBe('--a="mine"\n--a="1"\n--b="3"\n');
  });

  test("include a file that existed before k8sd used its name", async () => {
    await files.apply(service(), "keep");
    await writeFile(at("hosts"), "by hand");
    const next = service({ files: [...service().files, { path: at("hosts"), content: "newer", mode: 0o600 }] });
    expect(await files.preview(next, "keep")).toMatchObject({ paths: [], edits: [{ theirs: "by hand" }] });
    await files.apply(next, "keep");
    expect(await readFile(at("hosts"), "utf8")).toBe("by hand");
  });

  test("end when the user deletes the file or restores k8sd's value", async () => {
    await files.apply(service(), "keep");
    await rm(at("args/kubelet"));
    await files.apply(service(), "keep");
    expect(await argsText()).toBe('--a="1"\n--b="2"\n');
    await writeFile(at("args/kubelet"), '--a="9"\n--b="2"\n');
    await files.apply(service(), "keep");
    await writeFile(at("args/kubelet"), '--a="1"\n--b="2"\n');
    expect(await files.apply(service({ args: { "--a": "5", "--b": "2" } }), "keep")).toBe("changed");
    expect(await argsText()).toBe('--a="5"\n--b="2"\n');
  });

  test("are replaced on request", async () => {
    await files.apply(service(), "keep");
    await writeFile(at("args/kubelet"), '--a="9"\n--b="2"\n--mine="x"\n');
    await files.apply(service(), "replace");
    expect(await argsText()).toBe('--a="1"\n--b="2"\n--mine="x"\n');
  });

  test("are recognized after an upgrade from a version that recorded only names", async () => {
    await writeFileAtomic({ path: at("args/kubelet"), content: '--a="9"\n--b="2"\n--old="1"\n', mode: 0o600 });
    const record = JSON.stringify({ args: ["--a", "--b", "--old"], env: ["PATH"] });
    await writeFileAtomic({ path: at("applied/kubelet.json"), content: record, mode: 0o600 });
    await files.adopt(service());
    await files.apply(service({ args: { "--a": "1", "--b": "3", "--new": "1" } }), "keep");
    expect(await argsText()).toBe('--a="9"\n--b="3"\n--new="1"\n');
  });

  test("in files that an earlier version did not record are detected by their time", async () => {
    const [config, other] = [at("config"), at("other")];
    const write = async (path: string, content: string, seconds: number) => {
      await writeFileAtomic({ path, content, mode: 0o600 });
      await utimes(path, seconds, seconds);
    };
    await write(other, "an earlier version's", 100);
    await write(at("applied/kubelet.json"), JSON.stringify({ args: ["--a", "--b"], env: ["PATH"] }), 101);
    await write(config, "by hand", 200);
    const next = service({ files: [config, other].map((path) => ({ path, content: "newer", mode: 0o600 })) });
    await files.adopt(next);
    await files.adopt(next);
    await files.apply(next, "keep");
    expect([await readFile(config, "utf8"), await readFile(other, "utf8")]).toEqual(["by hand", "newer"]);
    expect((await files.preview(next, "keep")).edits).toEqual([{ name: config, ours: "newer", theirs: "by hand" }]);
  });
});

test("a file gets its present name, and stays the user's if it was changed", async () => {
  const renamed = service({
    files: ["new-a", "new-b"].map((name) => ({ path: at(name), content: "newer", mode: 0o600 })),
    formerPaths: { [at("new-a")]: at("a"), [at("new-b")]: at("b") },
  });
  await files.apply(
    service({ files: ["a", "b"].map((name) => ({ path: at(name), content: "ours", mode: 0o600 })) }),
    "keep",
  );
  await writeFile(at("b"), "by hand");
  await files.adopt(renamed);
  await files.adopt(renamed);
  expect(await files.preview(renamed, "keep")).toEqual({
    paths: [at("new-a")],
    edits: [{ name: at("new-b"), ours: "newer", theirs: "by hand" }],
  });
  for (const name of ["a", "b"]) await expect(readFile(at(name))).rejects.toThrow("ENOENT");
  // A copy under the former name is of no use.
  await writeFile(at("a"), "ours");
  await files.adopt(renamed);
  await expect(readFile(at("a"))).rejects.toThrow("ENOENT");
});

test.each([
  ["with a byte-order mark", (text: string) => Buffer.from(`\uFEFF${text}`)],
  ["as UTF-16", (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le")],
  ["with Windows line ends", (text: string) => Buffer.from(text.replaceAll("\n", "\r\n"))],
  ["with carriage returns only", (text: string) => Buffer.from(text.replaceAll("\n", "\r"))],
])("reads an argument file that was saved %s", async (_how, saved) => {
  await files.apply(service(), "keep");
  await writeFile(at("args/kubelet"), saved('--a="9"\n--b="2"\n--mine="x"\n'));
  const next = service({ args: { "--a": "1", "--b": "3" } });
  expect((await files.preview(next, "keep")).edits).toEqual([{ name: "--a", ours: "1", theirs: "9" }]);
  expect(await files.apply(next, "keep")).toBe("changed");
  expect(await argsText()).toBe('--a="9"\n--b="3"\n--mine="x"\n');
});

test("settled arguments keep their first value", async () => {
  const settledArgs = ["--a"];
  await files.apply(service({ settledArgs }), "replace");
  const next = service({ settledArgs, args: { "--a": "7", "--b": "2" } });
  expect(await files.preview(next, "keep")).toEqual({ paths: [], edits: [] });
  await files.apply(next, "replace");
  expect(await argsText()).toBe('--a="7"\n--b="2"\n');
});

test("restore undoes a change completely", async () => {
  await files.apply(service(), "keep");
  const saved = await files.save(service());
  const before = await argsText();
  await files.apply(service({ args: { "--a": "broken" }, files: [] }), "keep");
  await files.restore(saved);
  expect(await argsText()).toBe(before);
  expect(await files.preview(service(), "keep")).toEqual({ paths: [], edits: [] });
});

test("isOutdated reports settings that changed after the start, but not comments", async () => {
  await files.apply(service(), "keep");
  expect(await files.isOutdated(service())).toBe(false);
  const started = `\n${await readFile(at("args/kubelet-env"), "utf8")}\n${await argsText()}\n`;
  await writeFileAtomic({ path: at("started/kubelet"), content: started, mode: 0o600 });
  expect(await files.isOutdated(service())).toBe(false);
  await writeFile(at("args/kubelet"), `# mine\n${await argsText()}`);
  expect(await files.isOutdated(service())).toBe(false);
  await writeFile(at("args/kubelet"), `${await argsText()}--v=4\n`);
  expect(await files.isOutdated(service())).toBe(true);
});

test("a service is outdated when a file that it reads was changed after its start", async () => {
  const spec = service({ includes: [at("drop-ins")] });
  await files.apply(spec, "keep");
  await mkdir(at("drop-ins"));
  await writeFile(at("drop-ins/a.toml"), "");
  const start = async () => {
    await writeFileAtomic({ path: at("started/kubelet"), content: await argsText(), mode: 0o600 });
    await rm(at("args/kubelet-env"));
    for (const name of ["config", "drop-ins/a.toml"]) await utimes(at(name), 0, 0);
    const startedAt = Date.now() / 1_000 - 10;
    await utimes(at("started/kubelet"), startedAt, startedAt);
    expect(await files.isOutdated(spec)).toBe(false);
    return startedAt + 1;
  };
  for (const name of ["config", "drop-ins/a.toml"]) {
    await files.apply(spec, "keep");
    const edited = await start();
    await utimes(at(name), edited, edited);
    expect(await files.isOutdated(spec)).toBe(true);
    await utimes(at(name), 0, 0);
  }
});

test("a service is not restarted for a file from before the clock was set back", async () => {
  await files.apply(service(), "keep");
  const started = `\n${await readFile(at("args/kubelet-env"), "utf8")}\n${await argsText()}\n`;
  await writeFileAtomic({ path: at("started/kubelet"), content: started, mode: 0o600 });
  const ahead = Date.now() / 1_000 + 3_600;
  await utimes(at("config"), ahead, ahead);
  expect(await files.isOutdated(service())).toBe(false);
});

test("a service is outdated when it read its credentials before the clock was set back", async () => {
  const spec = service({ credentials: [at("config")] });
  await files.apply(spec, "keep");
  const started = `\n${await readFile(at("args/kubelet-env"), "utf8")}\n${await argsText()}\n`;
  await writeFileAtomic({ path: at("started/kubelet"), content: started, mode: 0o600 });
  expect(await files.isOutdated(spec)).toBe(false);
  const ahead = Date.now() / 1_000 + 7_200;
  await utimes(at("started/kubelet"), ahead, ahead);
  expect(await files.isOutdated(spec)).toBe(true);
  expect(await files.isOutdated(service())).toBe(false);
});

test("files that a power cut left empty are written again", async () => {
  await files.apply(service(), "keep");
  const before = await argsText();
  for (const name of ["args/kubelet", "args/kubelet-env", "config"]) await writeFile(at(name), "");
  expect(await files.preview(service(), "keep")).toEqual({
    paths: [at("args/kubelet"), at("args/kubelet-env"), at("config")],
    edits: [],
  });
  await files.apply(service(), "keep");
  expect(await argsText()).toBe(before);
});

test("a removed service takes its configuration files with it, except for those that the user changed", async () => {
  const second = { path: at("second"), content: "k8sd's", mode: 0o600 };
  await files.apply(service({ files: [...service().files, second] }), "keep");
  await writeFile(at("config"), "by hand");
  await files.remove("kubelet");
  expect(await readFile(at("config"), "utf8")).toBe("by hand");
  await expect(readFile(at("second"))).rejects.toThrow("ENOENT");
});

describe("a file that another tool rewrites", () => {
  const having = (name: string, content: string) => service({ files: [{ path: at(name), content, mode: 0o600 }] });
  const textOf = (name: string) => readFile(at(name), "utf8");

  test.each([
    ["a.json", '{"a": 1, "b": 2}', '{\n  "b":2,"a":1}', '{"a": 3}'],
    ["a.yaml", "# k8sd's\na: 1\nb: [x]\n", "---\nb:\n- 'x'\na: 1\n", "a: 3\n"],
    ["a.toml", 'a = 1\n[t]\nb = "x"\n', "a=1\n\n[t]\n  b = 'x'\n", "a = 3\n"],
  ])("stays k8sd's when only the layout of %s changes", async (name, ours, reformatted, newer) => {
    await files.apply(having(name, ours), "keep");
    await writeFile(at(name), reformatted);
    expect(await files.preview(having(name, ours), "keep")).toEqual({ paths: [], edits: [] });
    await files.apply(having(name, newer), "keep");
    expect(await textOf(name)).toBe(newer);
  });

  test("is the user's with a comment, and k8sd's again without it", async () => {
    await files.apply(having("a.toml", "a = 1\n"), "keep");
    await writeFile(at("a.toml"), "a = 1 # managed by Ansible\n");
    await files.apply(having("a.toml", "a = 2\n"), "keep");
    expect(await textOf("a.toml")).toContain("Ansible");
    await writeFile(at("a.toml"), "a=1\n");
    await files.apply(having("a.toml", "a = 2\n"), "keep");
    expect(await textOf("a.toml")).toBe("a = 2\n");
  });

  test("stays k8sd's when an earlier version recorded only its text", async () => {
    const old = having("a.json", '{"b": 1}');
    await files.apply(old, "keep");
    const record = JSON.parse(await textOf("applied/kubelet.json"));
    record.files[at("a.json")].length = 1;
    await writeFile(at("applied/kubelet.json"), JSON.stringify(record));
    await files.adopt(old);
    await writeFile(at("a.json"), '{ "b": 1 }');
    await files.apply(having("a.json", '{"b": 2}'), "keep");
    expect(await textOf("a.json")).toBe('{"b": 2}');
  });

  const [portmap, mesh, bandwidth] = [{ type: "portmap" }, { type: "linkerd-cni", uid: 2102 }, { type: "bandwidth" }];
  const chain = (mtu: number, ...others: object[]) => ({
    cniVersion: "1.0.0",
    name: "k8sd",
    plugins: [{ type: "bridge", mtu }, portmap, ...others],
  });
  const network = (mtu: number, ...others: object[]) =>
    having("01.conflist", JSON.stringify(chain(mtu, ...others), undefined, 2));
  const install = (list: object) => writeFile(at("01.conflist"), JSON.stringify(list));
  const installed = async (): Promise<unknown> => JSON.parse(await textOf("01.conflist"));

  test("keeps the CNI plugins of others while those of k8sd are updated", async () => {
    await files.apply(network(1500), "keep");
    await install(chain(1500, mesh));
    expect(await files.preview(network(1500), "keep")).toEqual({ paths: [], edits: [] });
    await files.apply(network(1400, bandwidth), "keep");
    expect(await installed()).toEqual(chain(1400, mesh, bandwidth));
    expect(await files.preview(network(1400, bandwidth), "keep")).toEqual({ paths: [], edits: [] });

    const limited = { ...bandwidth, ingressRate: 1000 };
    await install(chain(1400, limited));
    await files.apply(network(1300, bandwidth), "keep");
    expect(await installed()).toEqual(chain(1300, limited));
  });

  test.each([
    ["a changed plugin of k8sd", JSON.stringify(chain(9000, mesh))],
    ["another network", JSON.stringify({ ...chain(1500), name: "other" })],
    ["a syntax error", '{"plugins": ['],
  ])("is kept and reported as a CNI configuration with %s", async (_case, text) => {
    await files.apply(network(1500), "keep");
    await writeFile(at("01.conflist"), text);
    await files.apply(network(1400), "keep");
    expect(await textOf("01.conflist")).toBe(text);
    expect((await files.preview(network(1400), "keep")).edits).toMatchObject([{ name: at("01.conflist") }]);
  });
});

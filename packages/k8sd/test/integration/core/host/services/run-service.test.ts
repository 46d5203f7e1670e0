// biome-ignore-all lint/suspicious/noTemplateCurlyInString: argument files hold such references.
import { mkdir, mkdtemp, readdir, rename, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { execa } from "execa";
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { parseArgs, updateArgs } from "../../../../../src/core/host/services/args-file.ts";
import { createServiceFiles } from "../../../../../src/core/host/services/service-files.ts";

const runService = fileURLToPath(new URL("../../../../../../../snap/bin/run-service", import.meta.url));

/** Prints its arguments and environment. */
const echo = `#!${process.execPath}
process.stdout.write(JSON.stringify({ args: process.argv.slice(2), env: process.env, pid: process.pid }));
`;

let base: string;
let snap: string;
let common: string;

beforeEach(async () => {
  base = await mkdtemp(join(tmpdir(), "k8sd run-service-"));
  snap = join(base, "snap");
  common = join(base, "common");
  await mkdir(join(snap, "bin"), { recursive: true });
  await mkdir(join(common, "args"), { recursive: true });
  await writeFile(join(snap, "bin/svc"), echo, { mode: 0o755 });
});
afterEach(() => rm(base, { recursive: true, force: true }));

async function run(args: string | Buffer, files: Record<string, string> = {}, env: Record<string, string> = {}) {
  await writeFile(join(common, "args/svc"), args);
  for (const [name, content] of Object.entries(files)) await writeFile(join(common, "args", name), content);
  const result = await execa(runService, ["svc"], { cwd: base, env: { SNAP: snap, SNAP_COMMON: common, ...env } });
  return JSON.parse(result.stdout) as { args: string[]; env: Record<string, string> };
}

describe("run-service", () => {
  test("passes every value unchanged, without a shell", async () => {
    const values = {
      "--spaces": "a  b   c ",
      "--quotes": `it's "so" said`,
      "--command": "$(touch created-by-value)",
      "--backticks": "`touch created-by-value`",
      "--glob": "*",
      "--json": `{"a":["b","$HOME"]}`,
      "--backslash": "\\n\\",
      "--semicolon": "; touch created-by-value; #",
      "--empty": "",
      "--equals": "memory.available<100Mi,a=b",
      "--redirect": "> created-by-value",
    };
    const { text } = updateArgs("", { set: values, remove: [] });
    const given = await run(text);
    expect(given.args.toSorted()).toEqual(
      Object.entries(values)
        .map(([flag, value]) => `${flag}=${value}`)
        .toSorted(),
    );
    expect(await readdir(base)).toEqual(["common", "snap"]);
  });

  test("names the programs so that they stay valid after a refresh of the snap", async () => {
    const revision = join(base, "x1");
    await rename(snap, revision);
    await symlink("x1", join(base, "current"));
    const given = await run("--file=$SNAP/file\n", {}, { SNAP: revision, SNAP_REVISION: "x1" });
    expect(given.args).toEqual([`--file=${base}/current/file`]);
    expect(given.env.PATH).toContain(`${base}/current/bin:`);
    expect(given.env.PATH).not.toContain("x1");
  });

  test("records the settings that it started the service with", async () => {
    const files = createServiceFiles({
      args: join(common, "args"),
      appliedArgs: join(common, "lock/applied-args"),
      startedArgs: join(common, "lock/started-args"),
    });
    await run("--a=1\n");
    // Only a node with services has this folder.
    expect(await readdir(common)).toEqual(["args"]);
    await mkdir(join(common, "lock"));
    const spec = { name: "svc", files: [] };
    await run("--a=1\n", { "svc-env": "A=1\n", "snap-env": "B=2" });
    expect(await files.isOutdated(spec)).toBe(false);
    await writeFile(join(common, "args/snap-env"), "B=3");
    expect(await files.isOutdated(spec)).toBe(true);
    await run("--a=1\n");
    expect(await files.isOutdated(spec)).toBe(false);
  });

  test("parses lines as k8sd does", async () => {
    const text = ['--v="2"', "--b 3", "  --c  x y  ", "# comment", "", '--d=""e""', "--bool", "--f="].join("\n");
    const given = await run(text);
    expect(given.args).toEqual(
      [...parseArgs(text)].map(([flag, value]) => (value === undefined ? flag : `${flag}=${value}`)),
    );
    expect(given.args).toEqual(["--v=2", "--b=3", "--c=x y", "--d=e", "--bool", "--f="]);
  });

  test("reads arguments and variables that are written as for a shell", async () => {
    const text = [
      "--eviction-hard='memory.available<5%,nodefs.available<10%'",
      "--v=4 --max-pods 200 --node-labels=a=b,c=d \\",
      `--json='{"a": "b --c"}'`,
      '--quoted="x --y=z"',
      '--why="1"  # more logs, said "Ann"',
      "--plain=a#b # a comment",
      '--hash="a # b"',
    ].join("\n");
    const given = await run(text, {
      "svc-env": `export A=1\nB="http://proxy:3128"\nC='x y'\nulimit -n 1000 || true\n`,
    });
    expect(given.args).toEqual([
      "--eviction-hard=memory.available<5%,nodefs.available<10%",
      "--v=4",
      "--max-pods=200",
      "--node-labels=a=b,c=d",
      '--json={"a": "b --c"}',
      "--quoted=x --y=z",
      "--why=1",
      "--plain=a#b",
      "--hash=a # b",
    ]);
    expect(given.args).toEqual([...parseArgs(text)].map(([flag, value]) => `${flag}=${value}`));
    expect(given.env).toMatchObject({ A: "1", B: "http://proxy:3128", C: "x y" });
  });

  test("removes kubelet's checkpoint of another policy, which would keep it from starting", async () => {
    const state = join(base, "cpu_manager_state");
    const config = join(base, "kubelet.yaml");
    await writeFile(join(snap, "bin/kubelet"), echo, { mode: 0o755 });
    await writeFile(config, "cpuManagerPolicy: static\n");
    const start = async (checkpoint: string, args: string) => {
      await writeFile(state, `{"policyName":"${checkpoint}","defaultCpuSet":"0-3"}`);
      await writeFile(join(common, "args/kubelet"), `--root-dir=${base}\n${args}`);
      await execa(runService, ["kubelet"], { env: { SNAP: snap, SNAP_COMMON: common } });
      return (await readdir(base)).includes("cpu_manager_state");
    };
    expect(await start("none", "")).toBe(true);
    expect(await start("none", "--cpu-manager-policy=static")).toBe(false);
    expect(await start("static", "--cpu-manager-policy=static")).toBe(true);
    expect(await start("static", "")).toBe(false);
    expect(await start("static", `--config=${config}`)).toBe(true);
  });

  test.each([
    ["a byte-order mark", (text: string) => `\uFEFF${text}`],
    ["the line ends of Windows", (text: string) => text.replaceAll("\n", "\r\n")],
  ])("reads files with %s", async (_what, saved) => {
    const given = await run(saved("--a=1\n--b=2\n"), { "svc-env": saved("A=1\nB=2\n") });
    expect(given).toMatchObject({ args: ["--a=1", "--b=2"], env: { A: "1", B: "2" } });
  });

  test.each([
    ["UTF-16", Buffer.from("\uFEFF--a=1\n", "utf16le"), "is saved as UTF-16; save it as UTF-8"],
    ["carriage returns alone", "--a=1\r--b=2\r", "end with carriage returns alone; save it with line feeds"],
  ])("refuses files with %s", async (_what, content, reason) => {
    await expect(run(content)).rejects.toThrow(reason);
  });

  test("replaces only the three directory variables, in both notations and once", async () => {
    const text = [
      "--a=${SNAP_COMMON}/x:$SNAP_COMMON/y",
      "--b=${SNAP}/x:$SNAP/y:$SNAP",
      "--c=${SNAP_DATA}/x:$SNAP_DATA",
      "--d=$SNAPPY:$SNAP_COMMONS:${SNAP_OTHER}:$HOME:${HOME}:$:$$",
    ].join("\n");
    const data = "/data $SNAP";
    const given = await run(text, {}, { SNAP_DATA: data });
    expect(given.args).toEqual([
      `--a=${common}/x:${common}/y`,
      `--b=${snap}/x:${snap}/y:${snap}`,
      `--c=${data}/x:${data}`,
      "--d=$SNAPPY:$SNAP_COMMONS:${SNAP_OTHER}:$HOME:${HOME}:$:$$",
    ]);
  });

  test("sets the environment from both files, the service's own last, without a shell", async () => {
    const given = await run("", {
      "snap-env": "# all services\nA=1\nB=$(touch created-by-value)\n",
      "svc-env": "A=two words\nC=it's\n",
    });
    expect(given.env).toMatchObject({
      A: "two words",
      B: "$(touch created-by-value)",
      C: "it's",
    });
    expect(await readdir(base)).toEqual(["common", "snap"]);
  });

  test.each([
    ["--v=2", ["--authentication-config=/c/conf.d/k8sd-authentication.yaml", "--v=2"]],
    ['--oidc-client-id="a b"', ["--oidc-client-id=a b"]],
  ])("gives kube-apiserver k8sd's authentication file only without --oidc- arguments: %s", async (line, args) => {
    const ours = "--authentication-config=/c/conf.d/k8sd-authentication.yaml";
    await writeFile(join(common, "args/kube-apiserver"), `${ours}\n${line}\n`);
    const env = { SNAP: snap, SNAP_COMMON: common };
    const { stdout } = await execa(runService, ["kube-apiserver", join(snap, "bin/svc")], { env });
    expect(JSON.parse(stdout).args).toEqual(args);
  });

  describe("behind a proxy", () => {
    const proxy = "http://proxy.example:3128";
    async function exceptionsOf(name: string, given: Readonly<Record<string, string>>) {
      const env = { SNAP: snap, SNAP_COMMON: common, ...given };
      const { stdout } = await execa(runService, [name, join(snap, "bin/svc")], { env, extendEnv: false });
      const { NO_PROXY: upper, no_proxy: lower } = JSON.parse(stdout).env as Record<string, string | undefined>;
      expect(lower).toBe(upper);
      return upper;
    }

    test.each(["HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy"])(
      "adds all addresses and the names of Services to the user's exceptions: %s",
      async (variable) => {
        const all = "a.example,0.0.0.0/0,::/0,.svc,.cluster.local";
        expect(await exceptionsOf("kubelet", { [variable]: proxy, no_proxy: "a.example" })).toBe(all);
        await writeFile(join(common, "args/snap-env"), `${variable}=${proxy}\nNO_PROXY=a.example\n`);
        expect(await exceptionsOf("kube-proxy", {})).toBe(all);
      },
    );

    test("adds the names of an external etcd", async () => {
      await writeFile(join(common, "args/kube-apiserver"), "--etcd-servers=https://a.example:2379/,http://b:2379\n");
      expect(await exceptionsOf("kube-apiserver", { HTTPS_PROXY: proxy })).toContain(",a.example:2379,b:2379,");
    });

    test("adds only the cluster's ranges for containerd, which an upgrade records without a restart", async () => {
      const [args, appliedArgs] = [join(common, "args"), join(common, "lock/applied-args")];
      const files = createServiceFiles({ args, appliedArgs, startedArgs: join(common, "lock/started-args") });
      const earlier = { name: "containerd", args: {}, env: {}, files: [] };
      const spec = { ...earlier, noProxy: ["10.1.0.0/16", "10.152.183.0/24"] };
      await files.apply(earlier, "keep");
      await files.adopt(spec);
      expect((await files.preview(spec, "keep")).paths).toEqual([]);
      expect(await exceptionsOf("containerd", { HTTPS_PROXY: proxy })).toBe(
        "10.1.0.0/16,10.152.183.0/24,.svc,.cluster.local",
      );
      expect(await files.apply(spec, "keep")).toBe("unchanged");
      await files.remove("containerd");
      expect(await readdir(appliedArgs)).toEqual([]);
    });

    test("adds nothing without a proxy, for k8sd, or against the user's wish", async () => {
      expect(await exceptionsOf("kubelet", { HTTPS_PROXY: "" })).toBeUndefined();
      expect(await exceptionsOf("k8sd", { HTTPS_PROXY: proxy })).toBeUndefined();
      expect(await exceptionsOf("kubelet", { HTTPS_PROXY: proxy, K8SD_KEEP_NO_PROXY: "1" })).toBeUndefined();
    });
  });

  test("allows core dumps only for containers, and where the administrator asks for them", async () => {
    const program = join(snap, "bin/limits");
    await writeFile(program, '#!/bin/sh\necho "$(ulimit -S -c) ${GOTRACEBACK-}"\n', { mode: 0o755 });
    const hard = (await execa("sh", ["-c", "ulimit -H -c"])).stdout;
    const limitOf = async (name: string) => {
      const argv = ["-c", 'ulimit -S -c "$(ulimit -H -c)"; exec "$@"', "sh", runService, name, program];
      return (await execa("sh", argv, { env: { SNAP: snap, SNAP_COMMON: common } })).stdout;
    };
    for (const name of ["k8sd", "k8s-datastore", "kube-apiserver", "kubelet"]) expect(await limitOf(name)).toBe("0 ");
    expect(await limitOf("containerd")).toBe(`${hard} `);
    await writeFile(join(common, "args/kubelet-env"), `GOTRACEBACK=crash\nulimit -c ${hard}\n`);
    expect(await limitOf("kubelet")).toBe(`${hard} crash`);
  });

  test("protects a service from the OOM killer where the machine allows it, and keeps a chosen score", async () => {
    const file = "/proc/self/oom_score_adj";
    await writeFile(join(snap, "bin/svc"), `#!/bin/sh\ncat ${file}\n`);
    const env = { SNAP: snap, SNAP_COMMON: common };
    const shell = (script: string) => execa("sh", ["-c", script, runService], { env });
    const lowest = await shell(`[ "$(cat ${file})" != 0 ] || echo -999 >${file}; cat ${file}`);
    expect(await shell('exec "$0" svc')).toMatchObject({ stdout: lowest.stdout, stderr: "" });
    expect((await shell(`echo 1000 >${file}; exec "$0" svc`)).stdout).toBe("1000");
  });

  test("puts the programs of the snap tree first", async () => {
    await mkdir(join(snap, "usr/lib"), { recursive: true });
    const given = await run("", {}, { REAL_PATH: "/real" });
    expect(given.env.PATH).toBe(`${snap}/usr/bin:${snap}/bin:${snap}/usr/sbin:${snap}/sbin:/real`);
    expect(given.env.LD_LIBRARY_PATH).toBe(`${snap}/usr/lib`);
  });

  test("replaces itself with the program", async () => {
    const child = execa(runService, ["svc"], { env: { SNAP: snap, SNAP_COMMON: common } });
    expect(JSON.parse((await child).stdout).pid).toBe(child.pid);
  });

  test.each([
    ["missing program", { rename: true }, "missing or not executable"],
    ["line that is no variable", { env: "A B=c" }, "no valid name"],
  ])("exits with a reason: %s", async (_name, options: { rename?: boolean; env?: string }, reason) => {
    if (options.rename) await rm(join(snap, "bin/svc"));
    if (options.env !== undefined) await writeFile(join(common, "args/svc-env"), options.env);
    const result = await execa(runService, ["svc"], { env: { SNAP: snap, SNAP_COMMON: common }, reject: false });
    expect(result).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(reason) });
  });
});

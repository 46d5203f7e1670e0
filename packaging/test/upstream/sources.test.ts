import { mkdir, readdir, readlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createExclusive } from "@k8sd/lib/exclusive.ts";
import { describe, expect, it } from "vitest";
import type { HostLayer, Program } from "../../upstream/manifest.ts";
import { type Command, runCommand } from "../../upstream/run-command.ts";
import { aptConfiguration, type Debian, sourcesFile } from "../../upstream/sources/debian.ts";
import { atLeast, buildArguments, collectorSettings, fromGo } from "../../upstream/sources/go-build.ts";
import { hostLayerFromDebian } from "../../upstream/sources/host-layer.ts";
import { readTypeDefinitions } from "../../upstream/sources/type-definitions.ts";
import { aContext, aProgram, temporaryDirectory, writeScript } from "./support.ts";

const signal = new AbortController().signal;
const archive = { mirror: "http://m/debian", securityMirror: "http://m/security", keyring: "/k.gpg", stable: ["old"] };

describe("apt configuration", () => {
  it("contains only the suite itself for testing suites", () => {
    expect(sourcesFile("newer", archive)).toBe(
      "Types: deb\nURIs: http://m/debian\nSuites: newer\nComponents: main\nSigned-By: /k.gpg\n",
    );
  });

  it("contains updates and security updates for a stable suite", () => {
    const text = sourcesFile("old", archive);
    expect(text).toContain("Suites: old old-updates\n");
    expect(text).toContain("URIs: http://m/security\nSuites: old-security\n");
  });

  it("keeps the machine's proxy, but not its hooks, lists and packages", () => {
    const machine = [
      'Acquire::http::Proxy "http://proxy:3128";',
      'Acquire::Check-Valid-Until "false";',
      'Acquire::Languages "de";',
      'APT::Update::Post-Invoke:: "rm -rf /var/cache/something";',
      'Dir::State::lists "/var/lib/apt/lists";',
    ].join("\n");
    const lines = aptConfiguration("/home", machine).trim().split("\n");
    expect(lines.slice(0, 2)).toEqual([
      'Acquire::http::Proxy "http://proxy:3128";',
      'Acquire::Check-Valid-Until "false";',
    ]);
    expect(lines.slice(2)).toEqual([
      'Dir::Etc::main "/dev/null";',
      'Dir::Etc::parts "/dev/null";',
      'Dir::Etc::sourcelist "/dev/null";',
      'Dir::Etc::sourceparts "/home/sources";',
      'Dir::State::lists "/home/lists";',
      'Dir::State::status "/dev/null";',
      'Dir::Cache "/home/cache";',
      'APT::Sandbox::User "root";',
      'Acquire::Languages "none";',
    ]);
  });
});

describe("host layer", () => {
  const layer: HostLayer = { suites: ["old"], packages: ["tools"], minimum: "1", files: ["sbin/iptables", "bin/tool"] };
  const debianWith = (...files: readonly string[]): Debian => ({
    async unpack(_wish, target) {
      for (const file of files) await writeScript(join(target, file), "true");
      return { suite: "old", version: "1.8" };
    },
  });
  const needed = ["usr/sbin/xtables-nft-multi", "bin/tool"];

  it("merges the packages into usr/, without files that would hide the machine's own", async () => {
    await using directory = await temporaryDirectory();
    const context = await aContext(directory.path);
    const extra = ["lib/x86_64-linux-gnu/libmnl.so.0", "lib/systemd/system/tool.service", "usr/share/doc/tool/README"];
    await hostLayerFromDebian(layer, context, { debian: debianWith(...needed, ...extra) });
    const found = await readdir(join(context.tree, "usr"), { recursive: true, withFileTypes: true });
    const files = found.filter((each) => each.isFile()).map((each) => each.name);
    expect(files.toSorted()).toEqual(["libmnl.so.0", "tool", "xtables-nft-multi"]);
    expect(await readlink(join(context.tree, "usr/sbin/iptables"))).toBe("xtables-nft-multi");
  });

  it.each(["libc.so.6", "ld-linux-x86-64.so.2", "libsystemd.so.0"])("rejects packages with %s", async (library) => {
    await using directory = await temporaryDirectory();
    const debian = debianWith(...needed, `lib/x86_64-linux-gnu/${library}`);
    const made = hostLayerFromDebian(layer, await aContext(directory.path), { debian });
    await expect(made).rejects.toThrow(`${library} would hide the machine's own`);
  });

  it("names a file that is missing in the packages", async () => {
    await using directory = await temporaryDirectory();
    const made = hostLayerFromDebian(layer, await aContext(directory.path), { debian: debianWith("usr/sbin/other") });
    await expect(made).rejects.toThrow("usr/sbin/iptables is in none of them");
  });
});

describe("fromGo", () => {
  const noDebian = (): Promise<Debian> => Promise.reject(new Error("not asked for"));
  const go = {
    version: "1.2.3",
    directory: "module",
    multiCall: "all",
    variables: { "a/b.version": "v{version}" },
  };
  const program: Program = aProgram({ files: ["one", "two"], sources: ["go"], go });

  const builds = createExclusive();

  /** Simulates Go in this version, and "builds" an empty file. */
  function fakeGo(version: string, calls: Command[]): (command: Command) => Promise<string> {
    return async (command) => {
      calls.push(command);
      const settings = { GOVERSION: version, GOCACHE: "/tmp", GOMODCACHE: "/tmp" };
      if (command.args.includes("env")) return JSON.stringify(settings);
      if (command.args.includes("list")) return "fmt\nm\n";
      const output = command.args[command.args.indexOf("-o") + 1];
      await writeFile(output ?? "", "");
      return "";
    };
  }

  async function aModule(directory: string): Promise<void> {
    await mkdir(join(directory, "module"));
    await writeFile(join(directory, "module", "go.mod"), "module m\n\ngo 1.26.0\n");
  }

  it("builds one binary with a link per program, with the installed toolchain and pinned modules", async () => {
    await using directory = await temporaryDirectory();
    await aModule(directory.path);
    const calls: Command[] = [];
    const options = { repository: directory.path, neededBytes: 1 };
    const context = await aContext(directory.path);
    await fromGo(program, context, options, { run: fakeGo("go1.26.8", calls), debian: noDebian, builds });
    expect(await readlink(join(context.tree, "bin", "one"))).toBe("all");
    expect(await readlink(join(context.tree, "bin", "two"))).toBe("all");
    expect(calls.at(-1)?.env).toMatchObject({
      GOTOOLCHAIN: "local",
      GOFLAGS: "-mod=readonly",
      GOWORK: "off",
      CGO_ENABLED: "0",
    });
    expect(buildArguments(go, "/out", ".")).toContain("-s -w -X a/b.version=v1.2.3");
  });

  it("spares the compiler's garbage collection only where all of its processes have room", () => {
    expect(collectorSettings(16 * 1024 ** 3, 2)).toEqual({ GOGC: "off", GOMEMLIMIT: "3GiB" });
    expect(collectorSettings(16 * 1024 ** 3, 8)).toEqual({});
  });

  it("prepares a copy of the module, and leaves the repository as it is", async () => {
    await using directory = await temporaryDirectory();
    await aModule(directory.path);
    await writeFile(join(directory.path, "module", "prepare.sh"), "touch added");
    const calls: Command[] = [];
    const prepared = { ...program, go: { ...go, prepare: "prepare.sh" } };
    const context = await aContext(directory.path);
    const run = fakeGo("go1.26.8", calls);
    await fromGo(
      prepared,
      context,
      { repository: directory.path, neededBytes: 1 },
      {
        run: (command) => (command.program === "sh" ? runCommand(command) : run(command)),
        debian: noDebian,
        builds,
      },
    );
    expect(await readdir(calls.at(-1)?.cwd ?? "")).toContain("added");
    expect(await readdir(join(directory.path, "module"))).not.toContain("added");
  });

  it.each([
    ["an older Go", "go1.25.9", 1, "cannot build with go1.25.9: Go 1.26.0 or newer is needed"],
    ["too little disk", "go1.26.8", 2 ** 60, "GiB free, 1073741824.0 are needed"],
  ])("does not build with %s", async (_what, version, neededBytes, message) => {
    await using directory = await temporaryDirectory();
    await aModule(directory.path);
    const calls: Command[] = [];
    const options = { repository: directory.path, neededBytes };
    const context = await aContext(directory.path);
    await expect(
      fromGo(program, context, options, { run: fakeGo(version, calls), debian: noDebian, builds }),
    ).rejects.toThrow(message);
    expect(calls).toHaveLength(1);
  });

  it("builds a program with C libraries from packages into a binary that needs none", async () => {
    await using directory = await temporaryDirectory();
    await aModule(directory.path);
    const context = await aContext(directory.path);
    const calls: Command[] = [];
    const libraries = { suites: ["old"], packages: ["libtool-dev"], minimum: "2" };
    const unpacked: string[] = [];
    const debian: Debian = {
      async unpack(_wish, target) {
        unpacked.push(target);
        return { suite: "old", version: "2.1" };
      },
    };
    await fromGo(
      { ...program, go: { ...go, libraries, tags: ["tool", "netgo"] } },
      context,
      { repository: directory.path, neededBytes: 1 },
      { run: fakeGo("go1.26.8", calls), debian: async () => debian, builds },
    );
    const { args = [], env = {} } = calls.at(-1) ?? {};
    expect(args).toContain("tool,netgo");
    expect(args[args.indexOf("-ldflags") + 1]).toContain("-extldflags=-static");
    expect(env.CGO_ENABLED).toBe("1");
    const ask = (flag: string): Promise<string> =>
      runCommand({ program: env.PKG_CONFIG ?? "", args: [flag, "--", "libtool"], signal, deadlineMs: 10_000 });
    expect(await ask("--cflags")).toBe(`-I${unpacked[0]}/usr/include`);
    expect(await ask("--libs")).toMatch(/^-L\S+ -L\S+ -l:libtool\.a$/);
  });

  it.each([
    ["1.26.8", "1.26.0", true],
    ["1.27", "1.26.5", true],
    ["1.26", "1.26.0", true],
    ["1.9.9", "1.26.0", false],
    ["1.26.8-X:jsonv2", "1.26.8", true],
  ])("version %s is at least %s: %s", (have, wanted, expected) => {
    expect(atLeast(have, wanted)).toBe(expected);
  });
});

describe("runCommand", () => {
  it("names a program that is not installed", async () => {
    const command = { program: "no-such-program", args: [], signal, deadlineMs: 1_000 };
    await expect(runCommand(command)).rejects.toThrow("cannot run no-such-program: it is not installed");
  });

  it("reports the last output of a failed program", async () => {
    const command = {
      program: "sh",
      args: ["-c", "echo first; echo the reason >&2; exit 3"],
      signal,
      deadlineMs: 1_000,
    };
    await expect(runCommand(command)).rejects.toThrow(/exit 3: .*the reason/);
  });

  it("stops a program at its deadline", async () => {
    const command = { program: "sleep", args: ["20"], signal, deadlineMs: 200 };
    await expect(runCommand(command)).rejects.toThrow("cannot finish sleep 20 within 0.2 s");
  });

  it("can be aborted", async () => {
    const stop = AbortSignal.timeout(100);
    const command = { program: "sleep", args: ["20"], signal: stop, deadlineMs: 10_000, onLine: () => undefined };
    await expect(runCommand(command)).rejects.toThrow("aborted due to timeout");
  });
});

describe("type definitions", () => {
  it("are the CustomResourceDefinitions of all files, without other objects", async () => {
    await using directory = await temporaryDirectory();
    const definition = (name: string): string => `kind: CustomResourceDefinition\nmetadata: { name: ${name} }\n`;
    await writeFile(join(directory.path, "b.yaml"), definition("third"));
    await writeFile(
      join(directory.path, "a.yaml"),
      `${definition("first")}---\nkind: Policy\n---\n${definition("second")}`,
    );
    await writeFile(join(directory.path, "README.md"), "# Types");
    expect(await readTypeDefinitions(directory.path)).toEqual(
      ["first", "second", "third"].map((name) => ({ kind: "CustomResourceDefinition", metadata: { name } })),
    );
  });

  it("are expected in the folder", async () => {
    await using directory = await temporaryDirectory();
    await expect(readTypeDefinitions(directory.path)).rejects.toThrow("cannot find CustomResourceDefinitions in");
  });
});

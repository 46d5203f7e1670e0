import { globSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { describe, expect, test } from "vitest";

/** In each list, an entry may import only the entries before it. */
const packages = ["lib", "api-types", "datastore", "apiserver-proxy", "k8sd", "cli"];
const core = "host pki kube node-db operations mesh datastore components config ledger secrets node peers http".split(
  " ",
);
const subsystems = [
  ..."network images features ceph virtual-ip cleanup stop-start auth configuration certificates datastore".split(" "),
  ..."secrets membership recovery address backup failover repair security status upgrade agent-api".split(" "),
];

const daemon = "packages/k8sd/src";
/** The CLI talks to the daemon through its API. It shares only readers of files and tokens, and the names of images. */
const sharedWithCli = [
  "components/feature-images.ts",
  "components/image-digests.ts",
  "components/pause-image.ts",
  "config/user-files.ts",
  "ledger/join-token.ts",
].map((file) => `${daemon}/core/${file}`);

const daemonLayers = [
  "gen/",
  "core/version.ts",
  ...core.map((name) => `core/${name}/`),
  "core/core.ts",
  "core/subsystem.ts",
  ...subsystems.map((name) => `subsystems/${name}/`),
  "daemon/",
  "main.ts",
].map((path) => `${daemon}/${path}`);
const layers = [
  ...packages.flatMap((name) => (name === "k8sd" ? daemonLayers : `packages/${name}/src/`)),
  "packaging/",
];

const isTest = (path: string) => /(^|\/)test\//.test(path);
const isEntryFile = (path: string) => subsystems.some((name) => path === `${daemon}/subsystems/${name}/${name}.ts`);

/** @returns why this import is not allowed */
function problemOf(from: string, to: string): string | undefined {
  if (isTest(to)) return "only tests import tests";
  if (isEntryFile(to) && from !== `${daemon}/daemon/subsystems.ts` && from !== to) {
    return "only daemon/subsystems.ts creates subsystems";
  }
  if (to.startsWith(`${daemon}/`) && from.startsWith("packages/cli/") && !sharedWithCli.includes(to)) {
    return "the CLI uses the daemon's API";
  }
  if (to.startsWith(`${daemon}/`) && from.startsWith("packaging/") && !to.startsWith(`${daemon}/core/`)) {
    return "packaging uses only the core";
  }
  const [own, other] = [from, to].map((path) => layers.findIndex((layer) => path.startsWith(layer))) as [
    number,
    number,
  ];
  if (own < 0 || other < 0) return "a folder is missing in this test's lists";
  return own < other ? `${layers[own]} comes before ${layers[other]}` : undefined;
}

const repository = join(import.meta.dirname, "../../../..");
const read = (file: string) => readFileSync(join(repository, file), "utf8");
const sources = globSync(["packages/*/src/**/*.ts", "packaging/**/*.ts"], {
  cwd: repository,
  exclude: (path) => /(^|\/)(node_modules|test)$/.test(path),
});

function importsOf(file: string): string[] {
  return [...read(file).matchAll(/(?:from |import ?\(?)"(\.[^"]+|@k8sd\/[^"]+)"/g)].map(([, path = ""]) =>
    path.startsWith(".") ? join(dirname(file), path) : path.replace(/^@k8sd\/([^/]+)\/?/, "packages/$1/src/"),
  );
}

describe("the tree", () => {
  test("imports only in the listed order", () => {
    const imports = sources.flatMap((from) => importsOf(from).map((to) => ({ from, to, why: problemOf(from, to) })));
    expect(imports.length).toBeGreaterThan(3_000);
    expect(imports.filter(({ why }) => why !== undefined)).toEqual([]);
  });

  test.each([
    [`${daemon}/core/pki/keys.ts`, `${daemon}/core/node/record.ts`],
    [`${daemon}/core/http/app.ts`, `${daemon}/subsystems/auth/api.ts`],
    [`${daemon}/subsystems/network/network.ts`, `${daemon}/subsystems/status/api.ts`],
    [`${daemon}/subsystems/status/status.ts`, `${daemon}/subsystems/network/network.ts`],
    [`${daemon}/subsystems/status/api.ts`, `${daemon}/daemon/options.ts`],
    [`${daemon}/subsystems/unlisted/api.ts`, `${daemon}/core/core.ts`],
    ["packages/cli/src/cli.ts", `${daemon}/core/node/record.ts`],
    ["packages/datastore/src/main.ts", `${daemon}/core/version.ts`],
    ["packaging/stage/stage.ts", "test/stage.ts"],
  ])("refuses an import in %s of %s", (from, to) => {
    expect(problemOf(from, to)).toBeDefined();
  });

  test("has the listed subsystems", () => {
    expect(readdirSync(join(repository, daemon, "subsystems")).toSorted()).toEqual(subsystems.toSorted());
  });

  test("gives a controller's file, function and log name the same words", () => {
    const pattern = /^export function (\w+)\((?:(?!\): [^\n]*\{$).)*\): Controller \{$/gms;
    const controllers = sources
      .filter((file) => file.startsWith(`${daemon}/subsystems/`))
      .flatMap((file) => [...read(file).matchAll(pattern)].map(([, name = ""]) => ({ file, name })));
    const misnamed = controllers.filter(({ file, name }) => {
      const words = name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
      return basename(file, ".ts") !== words || !read(file).includes(`name: "${words}"`);
    });
    expect(controllers.length).toBeGreaterThan(40);
    expect(misnamed).toEqual([]);
  });
});

import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { defineConfig, type Plugin } from "rolldown";
import { pagePaths } from "./packages/cli/src/dashboard/page-files.ts";

const resolve = { conditionNames: ["source", "node", "import"] };

/** Bundles start two to four times faster than node_modules. better-sqlite3 is separate because of its native file. */
const program = (input: string, file: string) => ({
  input,
  platform: "node" as const,
  resolve,
  external: ["better-sqlite3"],
  output: { file, format: "esm" as const, sourcemap: true, codeSplitting: false },
});

/**
 * Puts code that not every node needs into separate files, which are loaded on demand. The mesh, half of the daemon's code, is
 * needed with a second member. The PostgreSQL client and store are a quarter of the datastore's code and use 2.8 MB of memory.
 */
const inParts = (name: string, input: string, dir: string) => ({
  input: { [name]: input },
  platform: "node" as const,
  resolve,
  external: ["better-sqlite3"],
  output: {
    dir,
    format: "esm" as const,
    sourcemap: true,
    entryFileNames: "[name].js",
    chunkFileNames: `${name}-[name].js`,
  },
});

/** Puts the files of the dashboard's page beside the program, as they are. */
const dashboardPage: Plugin = {
  name: "dashboard-page",
  async generateBundle() {
    for (const [name, path] of await pagePaths()) {
      this.emitFile({ type: "asset", fileName: `page/${name}`, source: await readFile(path) });
    }
  },
};

/**
 * Most of a command's time is its start. CommonJS loads only the necessary modules of Node.js, and code for single commands is
 * in separate files.
 */
export const commandLine = (input: string, dir: string) => ({
  input: { k8s: input },
  platform: "node" as const,
  resolve: {
    ...resolve,
    // commander loads it for subcommands in separate programs. The CLI has none, and loading takes a tenth of the time.
    alias: {
      "node:child_process": fileURLToPath(new URL("packages/cli/src/terminal/no-child-process.ts", import.meta.url)),
    },
  },
  plugins: [dashboardPage],
  output: {
    dir,
    format: "cjs" as const,
    minify: true,
    entryFileNames: "[name].cjs",
    chunkFileNames: "[name].cjs",
  },
});

export default defineConfig([
  commandLine("packages/cli/src/main.ts", "packages/cli/dist/k8s"),
  inParts("k8sd", "packages/k8sd/src/main.ts", "packages/k8sd/dist/k8sd"),
  inParts("k8s-datastore", "packages/datastore/src/main.ts", "packages/datastore/dist/k8s-datastore"),
  program("packages/apiserver-proxy/src/main.ts", "packages/apiserver-proxy/dist/k8s-apiserver-proxy.js"),
  program("packaging/upstream/download-releases.ts", "dist/download.js"),
]);

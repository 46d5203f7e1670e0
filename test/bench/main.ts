import { writeFile } from "node:fs/promises";
import { parseArgs } from "node:util";
import { benchApi } from "./api.ts";
import { benchBootstrap } from "./bootstrap.ts";
import { benchDatastore } from "./datastore.ts";
import { benchFailover } from "./failover.ts";
import { benchFeatures } from "./features.ts";
import { benchHttp2 } from "./http2.ts";
import { benchIdle } from "./idle.ts";
import { benchMesh } from "./mesh.ts";
import { benchPki } from "./pki.ts";
import { type Figure, table } from "./result.ts";
import { benchSoak } from "./soak.ts";
import { benchTunnel } from "./tunnel.ts";
import { benchUpgrade } from "./upgrade.ts";

/** `pnpm bench NAME [--json FILE]` prints figures with their goals, and exits with 1 when a goal is missed. */
const benchmarks: Readonly<Record<string, () => Promise<readonly Figure[]>>> = {
  api: benchApi,
  bootstrap: benchBootstrap,
  datastore: benchDatastore,
  failover: benchFailover,
  features: benchFeatures,
  http2: benchHttp2,
  idle: benchIdle,
  mesh: benchMesh,
  pki: benchPki,
  soak: benchSoak,
  tunnel: benchTunnel,
  upgrade: benchUpgrade,
};

const { positionals, values } = parseArgs({ allowPositionals: true, options: { json: { type: "string" } } });
const benchmark = benchmarks[positionals[0] ?? ""];
if (benchmark === undefined) {
  console.error(`usage: pnpm bench NAME [--json FILE], with one of: ${Object.keys(benchmarks).join(", ")}`);
  process.exit(2);
}
const results = await benchmark();
console.log(table(results));
if (values.json !== undefined) await writeFile(values.json, `${JSON.stringify({ results }, undefined, 2)}\n`);
process.exitCode = results.some((result) => result.holds === false) ? 1 : 0;

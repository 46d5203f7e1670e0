/** Gets the upstream programs and prints their directory last: main.ts [--test-hosts] [OPTIONAL-PROGRAM…] */
import { parseArgs } from "node:util";
import { errorReport } from "@k8sd/lib/app-error.ts";
import { ensureComponents } from "./ensure-components.ts";

const stop = new AbortController();
// `on` and not `once`: without another listener, execa's signal handler ends this process before its clean-up is done.
for (const name of ["SIGINT", "SIGTERM"] as const) {
  process.on(name, () => stop.abort(new Error(`stopped by ${name}`)));
}

const started = performance.now();
const seconds = (): string => `${((performance.now() - started) / 1000).toFixed(1)} s`;

try {
  const { values, positionals } = parseArgs({
    options: { "test-hosts": { type: "boolean", default: false } },
    allowPositionals: true,
  });
  const components = await ensureComponents({
    signal: stop.signal,
    also: positionals,
    testHosts: values["test-hosts"],
    report: (line) => process.stderr.write(`[${seconds().padStart(8)}] ${line}\n`),
  });
  process.stderr.write(`[${seconds().padStart(8)}] All components are ready\n`);
  for (const { name, version, source, detail } of components.programs) {
    console.log(`${name.padEnd(12)} ${version.padEnd(24)} ${source.padEnd(8)} ${detail}`);
  }
  for (const image of components.images) console.log(`${"image".padEnd(12)} ${image.name.padEnd(33)} ${image.digest}`);
  console.log(components.root);
} catch (error) {
  process.stderr.write(`${errorReport(error)}\n`);
  process.exitCode = 1;
}

import { rm } from "node:fs/promises";
import { join } from "node:path";
import { conformanceTests, conformanceTools } from "../../packaging/upstream/conformance-image.ts";
import { ensureComponents } from "../../packaging/upstream/ensure-components.ts";
import { hostsUnavailable } from "../hosts/available.ts";
import { phase } from "../run/phase.ts";
import { conclude, orFailure, type Result } from "../run/result.ts";
import { type Staged, stage } from "../stage.ts";
import { createCluster } from "./cluster.ts";
import { readReport } from "./report.ts";
import { runTests } from "./run-tests.ts";

/**
 * `pnpm test:conformance [FOCUS]` runs Kubernetes' own conformance tests of networks, DNS and storage on two nodes. FOCUS is a
 * regular expression for their names.
 */
const focus = process.argv[2];
/** Logs of failed tests. */
const logs = join(import.meta.dirname, "..", "..", "dist", "conformance");

async function run(): Promise<Result> {
  const missing = hostsUnavailable();
  if (missing !== undefined) throw new Error(`cannot run the tests: ${missing}`);
  const { staged, programs } = await phase("Programs and images", prepare);
  await using cluster = await phase("Two nodes", () => createCluster(staged, programs));
  const report = await phase("Tests", () => runTests(cluster.controlPlane, focus));
  await rm(logs, { recursive: true, force: true });
  const result = await readReport(report, logs);
  if (result.failures.length > 0) cluster.markFailed();
  return result;
}

/** @returns what nodes need, with the images of features and tests, and the folder with the tests */
async function prepare(): Promise<{ readonly staged: Staged; readonly programs: string }> {
  const staged = await stage({ kubernetes: true });
  const components = await ensureComponents({
    testHosts: true,
    also: [conformanceTests, conformanceTools],
    images: ["coredns", "local-path-provisioner", "busybox"],
    report: console.error,
  });
  const images = components.images.map(({ archive }) => archive);
  return { staged: { ...staged, images }, programs: join(components.bin, "conformance") };
}

conclude(await orFailure(run()));

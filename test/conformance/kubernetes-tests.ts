import { once } from "node:events";
import { availableParallelism } from "node:os";
import type { Result } from "../run/result.ts";
import { type Cluster, programsOnHost } from "./cluster.ts";
import { readReport } from "./ginkgo-report.ts";

const programs = `${programsOnHost}/conformance`;
const folder = "/root/conformance";
const report = "report.json";
/** Most tests wait for Pods, so more of them than cores run at the same time. */
const testsPerCore = 2;

/**
 * Runs Kubernetes' end-to-end tests on the control plane and prints ginkgo's output.
 * @param selection flags of ginkgo
 */
export async function runKubernetesTests(
  { controlPlane }: Cluster,
  selection: readonly string[],
  logs: string,
): Promise<Result> {
  const child = controlPlane.spawn([
    `${programs}/ginkgo`,
    "run",
    "--no-color",
    "--timeout=3h",
    `--procs=${testsPerCore * availableParallelism()}`,
    ...selection,
    `--output-dir=${folder}`,
    `--json-report=${report}`,
    `${programs}/e2e.test`,
    "--",
    "--kubeconfig=/etc/kubernetes/admin.conf",
    "--kubectl-path=/snap/k8s/current/bin/kubectl",
    "--provider=skeleton",
  ]);
  child.stdout.pipe(process.stderr, { end: false });
  child.stderr.pipe(process.stderr, { end: false });
  await once(child, "close");
  const text = await controlPlane.readFile(`${folder}/${report}`).catch((cause: unknown) => {
    throw new Error("ginkgo ended without a report, see its output", { cause });
  });
  return readReport(text, logs);
}

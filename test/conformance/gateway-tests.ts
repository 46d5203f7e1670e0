import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { createInterface } from "node:readline";
import { gatewayConformance } from "../../packaging/upstream/echo-image.ts";
import { createHost } from "../hosts/host.ts";
import type { Result } from "../run/result.ts";
import { type Cluster, programsOnHost } from "./cluster.ts";

const kubeconfig = "/root/kubeconfig";
const flags = [
  "-test.v",
  "-test.timeout=1h",
  "-test.parallel=8",
  "--gateway-class=ck-gateway",
  "--conformance-profiles=GATEWAY-HTTP,GATEWAY-GRPC,GATEWAY-TLS",
  // Needs an address for each Gateway. Traefik's own report skips it too.
  "--skip-tests=HTTPRouteMultipleGateways",
  // A listener's new port restarts Traefik.
  "--timeout-config-overrides=MaxTimeToConsistency:90;NamespacesMustBeReady:600",
  "--cleanup-base-resources=false",
];
const outcome = /^ {4}--- (PASS|FAIL): TestConformance\/(\w+) /gm;

/** Runs the Gateway API's tests of the features that the class claims, on a host outside of the cluster. */
export async function runGatewayTests(
  { controlPlane, binds }: Cluster,
  focus: string | undefined,
  logs: string,
): Promise<Result> {
  await using client = await createHost({ network: controlPlane.network, name: "client", systemd: false, binds });
  await client.writeFile(kubeconfig, (await controlPlane.run("k8s", "config")).stdout, 0o600);
  const selection = focus === undefined ? [] : [`-test.run=TestConformance/(${focus})`];
  const child = client.spawn([`${programsOnHost}/${gatewayConformance}/suite`, ...flags, ...selection], {
    env: { KUBECONFIG: kubeconfig },
  });
  const lines: string[] = [];
  for (const input of [child.stdout, child.stderr]) {
    createInterface({ input }).on("line", (line) => {
      lines.push(line);
      if (/^=== RUN +TestConformance\/\w+$/.test(line)) console.error(line);
    });
  }
  const [exitCode] = await once(child, "close");
  const output = lines.join("\n");
  const log = join(logs, "gateway.log");
  await mkdir(logs, { recursive: true });
  await writeFile(log, output);
  const tests = [...output.matchAll(outcome)];
  const failed = tests.flatMap(([, result, name = ""]) => (result === "FAIL" ? name : []));
  const failures = exitCode === 0 || failed.length > 0 ? failed : ["the setup of the Gateway API's tests"];
  return {
    passed: tests.length - failed.length,
    skipped: 0,
    failures: failures.map((name) => `${name}\n    log: ${relative(process.cwd(), log)}`),
  };
}

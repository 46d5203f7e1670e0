import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { kernelNeeds } from "../../../../src/core/components/kernel-needs.ts";
import { fromBootstrap } from "../../../../src/core/config/from-bootstrap.ts";
import { nodeProblems } from "../../../../src/core/config/node-config.ts";
import {
  parseBootstrapConfig,
  parseControlPlaneJoinConfig,
  parseWorkerJoinConfig,
} from "../../../../src/core/config/user-files.ts";
import { aNode } from "../../../unit/core/components/support.ts";

const configurations = resolve(import.meta.dirname, "../../../../../../snap/configurations");
const read = (name: string) => readFile(join(configurations, name), "utf8");

test("the DISA STIG settings of the package are valid, and the same for all nodes", async () => {
  const { "cluster-config": cluster, ...first } = parseBootstrapConfig(await read("disa-stig/bootstrap.yaml"));
  expect(cluster).toMatchObject({ network: { enabled: true }, "metrics-server": { enabled: true } });
  expect(first).toEqual(parseControlPlaneJoinConfig(await read("disa-stig/control-plane.yaml")));
  const worker = parseWorkerJoinConfig(await read("disa-stig/worker.yaml"));
  expect(first).toMatchObject(worker);
  const { node } = fromBootstrap(first);
  expect(nodeProblems(node)).toEqual([]);
  // Without these, kubelet refuses to start.
  const spec = aNode({ extraArgs: { kubelet: node.extraArgs.kubelet ?? {} } });
  expect(kernelNeeds(spec, true).sysctls).toMatchObject({ "vm.overcommit_memory": 1, "kernel.panic": 10 });
  expect(kernelNeeds(aNode(), true).sysctls).not.toHaveProperty(["kernel.panic"]);
});

test("files that the settings refer to are in the package", async () => {
  const paths = (await read("disa-stig/bootstrap.yaml")).matchAll(
    /\/var\/snap\/k8s\/common\/etc\/configurations\/(\S+)/g,
  );
  const names = [...paths].map(([, name = ""]) => name);
  expect(names).toHaveLength(2);
  for (const name of names) expect(await read(name)).toContain("apiVersion: ");
});

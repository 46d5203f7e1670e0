import { expect, test } from "vitest";
import { k8s, kubectl } from "../../expect-node.ts";
import { sharedCluster } from "../shared-cluster.ts";
import { auditLog, securityCheck } from "./check.ts";

test("a new cluster fails only the scored checks that the profile cis fixes", async () => {
  const { founder, worker } = sharedCluster();
  expect(await securityCheck(founder)).toMatchObject({ exitCode: 2, failed: ["1.2.19", "1.2.30", "1.3.7", "1.4.2"] });
  expect(await securityCheck(worker)).toMatchObject({ exitCode: 0, failed: [], warned: ["4.2.14"], skipped: [] });
});

test("each node reserves CPU for its own services", async () => {
  const allocatable = "jsonpath={.items[*].status.allocatable.cpu}";
  expect(await kubectl(sharedCluster().founder, "get", "nodes", "-o", allocatable)).toMatch(/^\d+m \d+m$/);
});

test("a Service cannot claim an external IP", async () => {
  const spec = { ports: [{ port: 80 }], externalIPs: ["192.0.2.80"] };
  const stdin = JSON.stringify({ apiVersion: "v1", kind: "Service", metadata: { name: "claims-address" }, spec });
  const { stderr } = await k8s(sharedCluster().founder, ["kubectl", "create", "-f", "-"], { stdin });
  expect(stderr).toContain("Use of external IPs is denied");
});

test("the audit log records access to a Secret without its content", async () => {
  const { founder } = sharedCluster();
  await kubectl(founder, "create", "secret", "generic", "audited", "--from-literal=password=not-for-the-log");
  await kubectl(founder, "get", "secret", "audited");
  const entries = async () =>
    (await founder.run("grep", '"name":"audited"', auditLog)).stdout
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line));
  await expect.poll(entries).toMatchObject([{ verb: "create" }, { verb: "get" }]);
  expect(JSON.stringify(await entries())).not.toMatch(/requestObject|responseObject/);
});

import { expect, test } from "vitest";
import { kubectl } from "../../expect-node.ts";
import { fetches, fieldOf, startPod } from "../membership/join/pods.ts";
import { sharedCluster } from "../shared-cluster.ts";

const policy = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: guarded }
spec:
  podSelector: { matchLabels: { run: guarded } }
  ingress: [{ from: [{ podSelector: { matchLabels: { run: allowed } } }], ports: [{ port: 80 }] }]
`;

test("a NetworkPolicy admits only the selected Pod of another node, until it is deleted", async () => {
  const { founder } = sharedCluster();
  const pods = { guarded: "w1", allowed: "n1", denied: "n1" };
  await Promise.all(Object.entries(pods).map(([name, node]) => startPod(founder, name, node)));
  const address = await fieldOf(founder, "pod", "guarded", ".status.podIP");
  await fetches(founder, "denied", address, "guarded");

  await founder.writeFile("/root/policy.yaml", policy);
  await kubectl(founder, "apply", "--validate=false", "-f", "/root/policy.yaml");
  const connect = `echo | nc -w 3 ${address} 80 || echo dropped`;
  await expect.poll(() => kubectl(founder, "exec", "denied", "--", "sh", "-c", connect)).toBe("dropped\n");
  await fetches(founder, "allowed", address, "guarded");
  const own = await fieldOf(founder, "pod", "denied", ".status.podIP");
  const { stdout } = await founder.run("nft", "list", "table", "bridge", "k8sd-sources");
  expect(stdout, "a new cluster ties each Pod to its address").toContain(`ip saddr ${own} accept`);

  await kubectl(founder, "delete", "networkpolicy", "guarded");
  await fetches(founder, "denied", address, "guarded");
});

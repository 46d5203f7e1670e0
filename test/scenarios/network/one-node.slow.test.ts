import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { expectRemoved } from "../../expect-removed.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host, HostSnapshot } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { fieldOf, startPod } from "../membership/join/pods.ts";
import { type Fault, isTold } from "./conditions.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const apiService = `
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: { name: v1beta1.gone.example }
spec:
  group: gone.example
  version: v1beta1
  groupPriorityMinimum: 100
  versionPriority: 100
  insecureSkipTLSVerify: true
  service: { name: gone, namespace: default }
`;
const oldNetwork = '{"cniVersion":"1.0.0","name":"old","plugins":[{"type":"gone"}]}';

describe.skipIf(reason !== undefined)("the status of a node", () => {
  let host: Host;
  let before: HostSnapshot;
  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests() });
    before = await host.snapshot();
    await bootstrap(host);
    await becomesReady(host);
    await host.writeFile("/root/api.yaml", apiService);
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  test.each<[string, Fault]>([
    [
      "a firewall that keeps Pods from the API server",
      {
        make: "iptables -I INPUT -s 10.1.0.0/16 -j DROP",
        undo: "iptables -D INPUT -s 10.1.0.0/16 -j DROP",
        says: ["the API server", "Run 'iptables -I INPUT -s 10.1.0.0/16 -j ACCEPT'"],
      },
    ],
    [
      "a firewall that keeps Pods from each other",
      {
        make: "iptables -I FORWARD -s 10.1.0.0/16 -j DROP",
        undo: "iptables -D FORWARD -s 10.1.0.0/16 -j DROP",
        says: ["cannot reach each other", "Run 'iptables -I FORWARD -s 10.1.0.0/16 -j ACCEPT'"],
      },
    ],
    [
      "a route of others for the range of the Pods",
      {
        make: "ip route add 10.1.0.0/25 dev lo",
        undo: "ip route del 10.1.0.0/25 dev lo",
        says: ["Remove it with 'ip route del 10.1.0.0/25 dev lo"],
      },
    ],
    [
      "a network that comes before k8sd's",
      {
        make: `echo '${oldNetwork}' > /etc/cni/net.d/00-old.conflist`,
        undo: "rm /etc/cni/net.d/00-old.conflist",
        says: ["/etc/cni/net.d/00-old.conflist", "its plugin gone is missing"],
      },
    ],
    [
      "a kube-proxy that hangs",
      {
        make: "kill -STOP $(pidof kube-proxy); iptables -t nat -F KUBE-SERVICES",
        undo: "kill -KILL $(pidof kube-proxy)",
        says: ["Services do not answer on this node"],
      },
    ],
    [
      "a part of the API without a server",
      {
        condition: "APIServicesAvailable",
        make: "k8s kubectl apply -f /root/api.yaml",
        undo: "k8s kubectl delete -f /root/api.yaml",
        says: ["k8s kubectl delete apiservice v1beta1.gone.example"],
      },
    ],
  ])("tells of %s, until it is gone", async (_, fault) => {
    await isTold(host, fault);
  });

  test("reports no deleted bridge, because k8sd connects the Pods again", async () => {
    await startPod(host, "web", host.name);
    const address = await fieldOf(host, "pod", "web", ".status.podIP");
    const page = () => host.tryRun(["curl", "-sS", "--max-time", "5", `http://${address}/cgi-bin/hostname`]);
    await host.run("ip", "link", "delete", "cni0");
    expect((await page()).exitCode).not.toBe(0);
    await expect.poll(async () => (await page()).stdout.trim(), { timeout: 180_000, interval: 1_000 }).toBe("web");
    // The machine's own interface belongs to no Pod.
    expect((await host.run("ip", "link", "show", "master", "cni0")).stdout).not.toMatch(/ eth0[@:]/);
    await kubectl(host, "delete", "pod", "web");
  });

  test("leaves nothing behind after k8s leave, also when k8sd was killed during a check", async () => {
    await host.run("rm", "-r", "/root/api.yaml", "/root/.kube");
    await host.run("sh", "-c", "kill -9 $(systemctl show -p MainPID --value k8sd)");
    await becomesReady(host);
    const result = await k8s(host, ["leave", "--force"]);
    expect(result.exitCode, result.stderr).toBe(0);
    await expectRemoved(host, { before });
  });
});

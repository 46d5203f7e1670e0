import { expect, test } from "vitest";
import { becomesReady, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { fetches, fieldOf, startPod } from "../membership/join/pods.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

test.skipIf(reason !== undefined)(
  "a machine with IPv6 alone and without a gateway becomes a node by one command",
  async () => {
    const staged = await stagedForTests();
    await using network = await createNodeNetwork(staged, { ipv6Subnet: "fd77::/64" });
    await using host = await createNode({ name: "six", staged, network });
    await host.run("sh", "-c", "ip -4 addr flush dev eth0; ip -6 route del default; ip -4 route del default; true");
    await host.writeFile("/etc/resolv.conf", "nameserver 127.0.0.53\n");
    await host.run(
      "sh",
      "-c",
      "mkdir -p /run/systemd/resolve; echo nameserver fd77::53 >/run/systemd/resolve/resolv.conf",
    );
    await host.run("systemctl", "restart", "k8sd");
    await waitForDaemon(host);
    const { exitCode, stderr } = await k8s(host, ["bootstrap", "--timeout", "240s"]);
    expect(exitCode, stderr).toBe(0);
    await becomesReady(host, "120s");
    await kubectl(host, "wait", "--for=create", "serviceaccount/default", "--timeout=120s");
    await startPod(host, "web", "six");
    await startPod(host, "talker", "six", "sleep", "3600");
    await kubectl(host, "expose", "pod", "web", "--port", "80");
    await fetches(host, "talker", await fieldOf(host, "pod", "web", ".status.podIP"), "web");
    await fetches(host, "talker", await fieldOf(host, "service", "web", ".spec.clusterIP"), "web");
    // Pods ask the cluster's DNS, and that asks the machine's name servers.
    expect(await kubectl(host, "exec", "talker", "--", "cat", "/etc/resolv.conf")).toContain("nameserver fd98::a\n");
    const forward = await host.readFile("/var/snap/k8s/common/var/lib/k8sd/dns/forward.conf");
    expect(forward).toContain("forward . fd77::53 ");
    // Programs of the machine and Pods in its network use Services too.
    const page = `http://[${await fieldOf(host, "service", "web", ".spec.clusterIP")}]/cgi-bin/hostname`;
    const answer = async () => (await host.tryRun(["curl", "-sS", "--max-time", "5", page])).stdout.trim();
    await expect.poll(answer, { timeout: 30_000 }).toBe("web");
  },
);

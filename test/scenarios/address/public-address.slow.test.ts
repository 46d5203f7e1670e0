import { expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const publicIp = "203.0.113.50";

test.skipIf(reason !== undefined)(
  "a worker that reaches only the public address of a control plane becomes a Ready Node",
  async () => {
    const staged = await stagedForTests();
    await using network = await createNodeNetwork(staged);
    await using cp = await createNode({ staged, network, name: "cp" });
    await using worker = await createNode({ staged, network, name: "w1" });
    await cp.run("iptables", "-t", "nat", "-I", "PREROUTING", "-d", publicIp, "-j", "DNAT", "--to", cp.address);
    await worker.run("ip", "route", "add", publicIp, "via", cp.address, "dev", "eth0", "onlink");
    await worker.run("iptables", "-A", "OUTPUT", "-d", cp.address, "-p", "tcp", "--syn", "-j", "REJECT");
    await bootstrap(cp);
    const join = async () =>
      k8s(worker, ["join-cluster", (await k8s(cp, ["get-join-token", "--worker"])).stdout.trim(), "--timeout", "4m"]);
    expect((await join()).stderr).toContain("'k8s set-address --public-address ADDRESS'");
    expect((await k8s(cp, ["set-address", publicIp])).stderr).toContain("use --public-address");

    const apiServer = async () => (await cp.run("systemctl", "show", "-p", "MainPID", "k8s-kube-apiserver")).stdout;
    const before = await apiServer();
    await cp.run("k8s", "set-address", "--public-address", publicIp);
    const joined = await join();
    expect(joined.exitCode, joined.stderr).toBe(0);
    await kubectl(cp, "wait", "--for=condition=Ready", "node/w1", "--timeout=120s");
    await becomesReady(cp);
    await worker.writeFile("/root/admin.conf", (await k8s(cp, ["config"])).stdout, 0o600);
    const nodes = await worker.run(
      "/snap/k8s/current/bin/kubectl",
      "--kubeconfig",
      "/root/admin.conf",
      "get",
      "nodes",
      "-o",
      "name",
    );
    expect(nodes.stdout).toBe("node/cp\nnode/w1\n");
    expect(await apiServer()).toBe(before);
  },
);

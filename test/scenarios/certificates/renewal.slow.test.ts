import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { killGroup } from "../../hosts/exec.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { etcdConfig, joins, joinToken } from "../membership/join/nodes.ts";
import { startPod } from "../membership/join/pods.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const lifetimeMs = 120_000;
const env = { K8SD_CERTIFICATE_LIFETIME: "2m" };

describe.skipIf(reason !== undefined)("certificates that live for two minutes", () => {
  let network: Network | undefined;
  let founder: Host;
  let worker: Host;

  beforeAll(async () => {
    const staged = await stagedForTests();
    const lan = await createNodeNetwork(staged);
    network = lan;
    [founder, worker] = (await Promise.all([0, 1].map(() => createNode({ staged, network: lan, env })))) as [
      Host,
      Host,
    ];
    await bootstrap(founder, `${etcdConfig}cluster-config: {network: {enabled: true}}\n`);
    await joins(worker, "w1", await joinToken(founder, "--worker"));
    await becomesReady(founder);
    await startPod(founder, "talker", "w1", "sleep", "3600");
  });
  afterAll(async () => {
    await worker?.[Symbol.asyncDispose]();
    await founder?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  /** The certificate that a program shows, and the one in its file. */
  async function served(host: Host, port: number, file: string): Promise<readonly [shown: string, stored: string]> {
    const end = "openssl x509 -noout -serial -enddate";
    const shown = await host.run(
      "sh",
      "-c",
      `openssl s_client -connect ${host.address}:${port} </dev/null 2>&1 | ${end}`,
    );
    const stored = await host.run("sh", "-c", `${end} -in /etc/kubernetes/pki/${file}.crt`);
    return [shown.stdout, stored.stdout];
  }

  const pidOf = async (host: Host, service: string): Promise<string> =>
    (await host.run("systemctl", "show", "--value", "--property", "MainPID", `k8s-${service}`)).stdout.trim();

  test("are renewed again and again, while requests and a watch continue and no program restarts that can reload", async () => {
    await kubectl(founder, "create", "configmap", "beat", "--from-literal=at=0");
    const watch = founder.spawn(["k8s", "kubectl", "get", "configmap", "beat", "-w", "-o", "jsonpath={.data.at} "]);
    let seen = "";
    watch.stdout.on("data", (part: Buffer) => {
      seen += part.toString();
    });
    await expect.poll(() => seen, { timeout: 30_000 }).toBe("0 ");
    const services = ["kube-apiserver", "etcd"];
    const pids = await Promise.all(services.map((service) => pidOf(founder, service)));
    const certificates = new Set<string>();
    const failures: string[] = [];
    let beats = 0;
    for (const until = Date.now() + 4 * lifetimeMs; certificates.size < 4 && Date.now() < until; await sleep(500)) {
      beats += 1;
      const patch = JSON.stringify({ data: { at: String(beats) } });
      const answers = await Promise.all([
        founder.tryRun(["k8s", "kubectl", "patch", "configmap", "beat", "--type=merge", "-p", patch]),
        worker.tryRun(["k8s", "kubectl", "get", "node", "w1"]),
        founder.tryRun(["k8s", "get", "dns.enabled"]),
      ]);
      failures.push(...answers.flatMap(({ exitCode, stderr }) => (exitCode === 0 ? [] : [stderr])));
      certificates.add((await served(founder, 6443, "apiserver"))[1]);
    }
    expect(failures).toEqual([]);
    expect(certificates.size).toBe(4);
    await expect.poll(() => seen).toContain(` ${beats} `);
    expect(seen.trim().split(" ")).toEqual(Array.from({ length: beats + 1 }, (_, at) => String(at)));
    expect(watch.exitCode).toBeNull();
    killGroup(watch);
    expect(await Promise.all(services.map((service) => pidOf(founder, service)))).toEqual(pids);
    for (const [host, port, file] of [
      [founder, 6443, "apiserver"],
      [founder, 10250, "kubelet"],
      [founder, 2379, "etcd/server"],
      [founder, 2380, "etcd/peer"],
      [worker, 10250, "kubelet"],
    ] as const) {
      await expect
        .poll(async () => new Set(await served(host, port, file)).size, { timeout: 90_000, message: `${port}` })
        .toBe(1);
    }
    // kube-apiserver calls kubelet with a renewed certificate. kubelet restarts after each of its own renewals.
    await expect.poll(() => kubectl(founder, "exec", "talker", "--", "hostname"), { interval: 2_000 }).toBe("talker\n");
    await becomesReady(founder);
    await kubectl(founder, "wait", "node/w1", "--for=condition=Ready", "--timeout=60s");
  });

  test("are an Event of the Node while one of them cannot be renewed", async () => {
    const file = "/etc/kubernetes/pki/kubelet.crt";
    const before = await worker.readFile(file);
    await worker.writeFile(file, "x");
    const about = "--field-selector=involvedObject.kind=Node,involvedObject.name=w1,reason=Unreadable";
    const messages = () => kubectl(founder, "get", "events", about, "-o", "jsonpath={.items[*].message}");
    await expect.poll(messages).toContain(file);
    await worker.writeFile(file, before);
    await expect
      .poll(async () => (await worker.tryRun(["openssl", "x509", "-checkend", "30", "-in", file])).exitCode)
      .toBe(0);
  });

  test("come back after somebody deleted them", async () => {
    await worker.run("sh", "-c", "rm /etc/kubernetes/pki/kubelet.*; systemctl restart k8s-kubelet");
    await founder.run("rm", "/etc/kubernetes/pki/apiserver.crt", "/etc/kubernetes/pki/etcd/server.key");
    const files = () =>
      founder.tryRun(["ls", "/etc/kubernetes/pki/apiserver.crt", "/etc/kubernetes/pki/etcd/server.key"]);
    await expect.poll(files, { interval: 2_000 }).toMatchObject({ exitCode: 0 });
    await expect.poll(() => kubectl(founder, "exec", "talker", "--", "hostname"), { interval: 2_000 }).toBe("talker\n");
  });

  test("do not keep a cluster from starting that was off past their end", async () => {
    await Promise.all([founder.powerOff(), worker.powerOff()]);
    await sleep(lifetimeMs + 5_000);
    await Promise.all([founder.boot(), worker.boot()]);
    await becomesReady(founder);
    await kubectl(founder, "wait", "node/w1", "--for=condition=Ready", "--timeout=180s");
    await expect
      .poll(async () => (await k8s(founder, ["kubectl", "exec", "talker", "--", "hostname"])).stdout, {
        timeout: 180_000,
      })
      .toBe("talker\n");
  });
});

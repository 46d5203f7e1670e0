import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { killGroup } from "../../hosts/exec.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { etcdConfig, joinToken } from "../membership/join/nodes.ts";
import { startPod } from "../membership/join/pods.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const minutes = Number(process.env.K8SD_RENEWAL_MINUTES ?? 30);
const [controlPlanes = 3, workers = 2] = (process.env.K8SD_RENEWAL_NODES ?? "3,2").split(",").map(Number);
/** Programs of Kubernetes look for a new client certificate every five minutes, and get one after half of this time. */
const lifetimeMinutes = 15;
const env = { K8SD_CERTIFICATE_LIFETIME: `${lifetimeMinutes}m` };

/** Prints a number five times a second. */
const counter = "i=0; while :; do i=$((i+1)); echo $i; sleep 0.2; done";
/** Prints the process ID of each service, and the serial number of a certificate. */
const look = [
  "systemctl show --property Id,MainPID 'k8s-*.service' | grep . | paste -d ' ' - -",
  "openssl x509 -noout -serial -in /etc/kubernetes/pki/kubelet-client.pem",
].join("; ");

/** Reads the numbers that a command prints, and starts it again when it ends. */
function follow(host: Host, argv: readonly string[]) {
  let text = "";
  let longestMs = 0;
  let last: number | undefined;
  let ends = 0;
  let stopped = false;
  function start() {
    const child = host.spawn(argv);
    child.stdout.on("data", (part: Buffer) => {
      text += part.toString();
      if (last !== undefined) longestMs = Math.max(longestMs, performance.now() - last);
      last = performance.now();
    });
    child.stderr.resume();
    child.once("exit", () => {
      if (stopped) return;
      ends += 1;
      process = start();
    });
    return child;
  }
  let process = start();
  return {
    numbers: () => text.split(/\s+/).slice(0, -1).map(Number),
    ends: () => ends,
    /** The longest time between two numbers, also when the command was started again. */
    longestMs: () => Math.round(longestMs),
    stop: () => {
      stopped = true;
      killGroup(process);
    },
  };
}

describe.skipIf(reason !== undefined)(`certificates that live for ${lifetimeMinutes} minutes`, () => {
  let network: Network | undefined;
  let hosts: readonly Host[] = [];
  const names = [
    ...Array.from({ length: controlPlanes }, (_, index) => `n${index + 1}`),
    ...Array.from({ length: workers }, (_, index) => `w${index + 1}`),
  ];
  const first = (): Host => hosts[0] as Host;
  const wait = ["kubectl", "wait", "nodes", "--all", "--for=condition=Ready", "--timeout=60s"];
  const nodesReady = () =>
    vi.waitFor(async () => expect((await k8s(first(), wait)).exitCode).toBe(0), { timeout: 600_000, interval: 1_000 });

  beforeAll(async () => {
    const staged = await stagedForTests();
    const lan = await createNodeNetwork(staged);
    network = lan;
    hosts = await Promise.all(names.map(() => createNode({ staged, network: lan, env })));
    await bootstrap(first(), `${etcdConfig}cluster-config: {network: {enabled: true}}\n`);
    for (const [index, name] of names.entries()) {
      const role = name.startsWith("w") ? ["--worker"] : [name];
      if (index === 0) continue;
      const host = hosts[index] as Host;
      const join = ["join-cluster", await joinToken(first(), ...role), "--name", name, "--address", host.address];
      // Long enough for a busy machine.
      const { exitCode, stdout, stderr } = await k8s(host, [...join, "--timeout", "10m"], { timeoutMs: 660_000 });
      expect(exitCode, `${stdout}${stderr}`).toBe(0);
      console.log(`${name} has joined`);
    }
    await becomesReady(first());
    await nodesReady();
    await startPod(first(), "counter", names.at(-1) ?? "", "sh", "-c", counter);
  }, 3_600_000);
  afterAll(async () => {
    for (const host of hosts) await host[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  const title = `are renewed for ${minutes} minutes: no program restarts, no request fails and no watch ends`;
  test(title, { timeout: minutes * 60_000 + 600_000 }, async () => {
    await kubectl(first(), "create", "configmap", "beat", "--from-literal=at=0");
    const watch = follow(first(), ["k8s", "kubectl", "get", "configmap", "beat", "-w", "-o", "jsonpath={.data.at} "]);
    const sessions = [
      follow(first(), ["k8s", "kubectl", "logs", "-f", "--tail=1", "counter"]),
      follow(first(), ["k8s", "kubectl", "exec", "counter", "--", "sh", "-c", counter]),
    ];
    const streams = [watch, ...sessions];
    await expect.poll(() => streams.every(({ numbers }) => numbers().length > 0), { timeout: 60_000 }).toBe(true);

    const begun = Date.now();
    const problems: string[] = [];
    const report = (what: string) => {
      problems.push(what);
      console.log(`after ${Math.round((Date.now() - begun) / 1000)} s: ${what}`);
    };
    let slowestMs = 0;
    /** @returns why it failed; undefined when it worked */
    async function attempt(host: Host, ...argv: string[]): Promise<string | undefined> {
      const at = performance.now();
      const { exitCode, stderr } = await host.tryRun(["k8s", ...argv]);
      slowestMs = Math.max(slowestMs, performance.now() - at);
      return exitCode === 0 ? undefined : `k8s ${argv.join(" ")}: ${stderr}`;
    }

    const services = hosts.map(() => "");
    const serials = hosts.map(() => new Set<string>());
    const written: number[] = [];
    let etcdFailures = 0;
    let brokenSessions = 0;
    for (let beat = 1; Date.now() < begun + minutes * 60_000; beat += 1) {
      const patch = JSON.stringify({ data: { at: String(beat) } });
      const execute = ["kubectl", "exec", "counter", "--", "true"];
      const [writing, session, reading] = await Promise.all([
        attempt(
          hosts[beat % controlPlanes] as Host,
          "kubectl",
          "patch",
          "configmap",
          "beat",
          "--type=merge",
          "-p",
          patch,
        ),
        attempt(first(), ...execute),
        attempt(first(), "get", "dns.enabled"),
      ]);
      if (writing === undefined) written.push(beat);
      // kube-apiserver closes its connections to kubelets when it uses another client certificate. The next one works.
      if (session !== undefined) brokenSessions += 1;
      for (const failure of [writing, reading, session && (await attempt(first(), ...execute))]) {
        if (failure?.includes("etcdserver: ")) etcdFailures += 1;
        else if (failure !== undefined) report(failure);
      }
      if (beat % 20 === 1) {
        for (const [index, host] of hosts.entries()) {
          const lines = (await host.run("sh", "-c", look)).stdout.trim().split("\n");
          serials[index]?.add(lines.pop() ?? "");
          const found = lines.sort().join("\n");
          if (services[index] !== "" && found !== services[index])
            report(`${names[index]} restarted a program\n${services[index]}\nis now\n${found}`);
          services[index] = found;
        }
      }
      await sleep(2_000);
    }
    const counts = `${written.length} changes, ${etcdFailures} failures of etcd, ${brokenSessions} short sessions broken`;
    const renewals = serials.map(({ size }) => size - 1).join(", ");
    console.log(`${counts}; renewals: ${renewals}; slowest command ${Math.round(slowestMs)} ms`);
    for (const session of sessions)
      console.log(`${session.ends()} ends, at most ${session.longestMs()} ms without numbers`);

    expect(problems).toEqual([]);
    for (const known of serials) expect(known.size).toBeGreaterThan(Math.floor(minutes / lifetimeMinutes));
    await expect.poll(() => watch.numbers().at(-1)).toBeGreaterThanOrEqual(written.at(-1) ?? 0);
    expect(watch.ends()).toBe(0);
    const seen = watch.numbers();
    expect(seen).toEqual([...new Set(seen)].sort((a, b) => a - b));
    expect(written.filter((beat) => !seen.includes(beat))).toEqual([]);
    const renewed = serials[0]?.size ?? 0;
    expect(brokenSessions).toBeLessThanOrEqual(renewed);
    for (const session of sessions) {
      expect(session.ends()).toBeLessThanOrEqual(renewed);
      // A session is started again as fast as any other command.
      expect(session.longestMs()).toBeLessThan(slowestMs + 1_000);
      const known = session.numbers().length;
      await expect.poll(() => session.numbers().length, { timeout: 60_000 }).toBeGreaterThan(known);
    }
    for (const stream of streams) stream.stop();
    await nodesReady();
  });
});

import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { webImage } from "../../packaging/upstream/images/names.ts";
import { becomesReady, bootstrap, k8s, kubectl } from "../expect-node.ts";
import type { Host } from "../hosts/types.ts";
import { until } from "../hosts/until.ts";
import { createNode, createNodeNetwork } from "../node.ts";
import { openEngine } from "../scenarios/datastore/engines.ts";
import { startKubeApiserver } from "../scenarios/datastore/kube-apiserver.ts";
import { joins, joinToken } from "../scenarios/membership/join/nodes.ts";
import { stage } from "../stage.ts";
import { measureFootprint } from "./footprint.ts";
import { type Figure, figure } from "./result.ts";

const settleMs = 180_000;
const seconds = 150;
const atMost = (value: number) => ({ goal: { is: "at most", value } }) as const;
const units = ["k8sd", "k8s-datastore", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet"];

/** Measures a real node with one Pod, three minutes after its start, and then the memory of a worker. */
export async function benchIdle(): Promise<readonly Figure[]> {
  const staged = await stage({ kubernetes: true });
  const apiServerMs = await timeApiServerAlone();
  await using network = await createNodeNetwork(staged);
  await using host = await createNode({ staged, network });
  const firstPodMs = await timeFirstPod(host);
  await sleep(settleMs);
  const { of, startsAMinute } = await measureFootprint(host, seconds);
  const kubelet = of("kubelet.service").cpu;

  await using worker = await createNode({ staged, network });
  await joins(worker, "w1", await joinToken(host, "--worker"));
  await becomesReady(worker);
  await sleep(settleMs / 3);
  const ofWorker = (await measureFootprint(worker, 1)).of();
  return [
    figure("CPU of k8sd and its children, against the kubelet's", of("k8sd.service").cpu / kubelet, "", atMost(0.45)),
    figure("CPU of the node, against the kubelet's", of().cpu / kubelet, "", atMost(7)),
    figure("disk writes of the node, GB a day", of().gigabytesADay, "", atMost(0.5)),
    figure("anonymous memory of the node", of().anonymousMiB, "MiB", atMost(350)),
    figure("processes and threads started a minute", startsAMinute, "", atMost(6)),
    figure("first Pod ready, against kube-apiserver's own start", firstPodMs / apiServerMs, "", atMost(2)),
    figure("bootstrap until the first Pod is ready", firstPodMs / 1000, "s"),
    figure("anonymous memory of a worker", ofWorker.anonymousMiB, "MiB"),
    ...units.flatMap((unit) => {
      const { cpu, anonymousMiB, gigabytesADay } = of(`${unit}.service`);
      return [
        figure(`${unit}: CPU, % of a core`, cpu, ""),
        figure(`${unit}: anonymous memory`, anonymousMiB, "MiB"),
        figure(`${unit}: disk writes, GB a day`, gigabytesADay, ""),
      ];
    }),
  ];
}

async function timeApiServerAlone(): Promise<number> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "k8sd-bench-"));
  await using engine = await openEngine("sqlite", folder.path);
  const start = performance.now();
  await using _server = await startKubeApiserver({ etcdServers: engine.endpoint, folder: folder.path });
  return performance.now() - start;
}

async function timeFirstPod(host: Host): Promise<number> {
  const start = performance.now();
  await bootstrap(host);
  // Fails until the namespace has its service account.
  const create = async () => (await k8s(host, ["kubectl", "run", "web", `--image=${webImage}`])).exitCode === 0;
  await until(create, { what: "the first Pod", timeoutMs: 120_000, everyMs: 500 });
  await kubectl(host, "wait", "pod/web", "--for=condition=Ready", "--timeout=110s");
  return performance.now() - start;
}

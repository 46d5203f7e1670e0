import { describe, expect, test } from "vitest";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { becomesReady, bootstrap, k8s, kubectl, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken, members } from "../membership/join/nodes.ts";
import { fetches, fieldOf, startPod } from "../membership/join/pods.ts";
import { activeServices } from "./services.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** A web server that needs three seconds after SIGTERM to save its state. */
const database = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "database" },
  spec: {
    nodeName: "w1",
    containers: [
      {
        name: "database",
        image: webImage,
        imagePullPolicy: "IfNotPresent",
        command: [
          "sh",
          "-c",
          "trap 'echo saving; sleep 3; echo saved > /data/state; exit' TERM; httpd -f -p 80 -h /www & wait",
        ],
        volumeMounts: [{ name: "data", mountPath: "/data" }],
      },
    ],
    volumes: [{ name: "data", hostPath: { path: "/var/database", type: "DirectoryOrCreate" } }],
  },
};

async function stops(host: Host): Promise<void> {
  const { exitCode, stderr } = await k8s(host, ["stop"]);
  expect(exitCode, stderr).toBe(0);
  expect(stderr).not.toContain("Warning");
  await isStopped(host);
}

async function isStopped(host: Host): Promise<void> {
  expect(await activeServices(host)).toEqual([]);
  expect((await host.tryRun(["pgrep", "-l", "containerd|pause|httpd"])).stdout).toBe("");
  expect(await statusText(host)).toMatch(/^cluster status: +not ready\n.*run 'k8s start'/s);
}

describe.skipIf(reason !== undefined)("k8s stop and k8s start", () => {
  test("stop and start the Pods of a worker, and a whole cluster", async () => {
    const staged = await stagedForTests();
    await using network = await createNodeNetwork(staged);
    await using n1 = await createNode({ staged, network, name: "n1" });
    await using w1 = await createNode({ staged, network, name: "w1" });
    await bootstrap(n1);
    await joins(w1, "w1", await joinToken(n1, "--worker"));
    await startPod(n1, "client", "n1");
    await k8s(n1, ["kubectl", "apply", "-f", "-"], { stdin: JSON.stringify(database) });
    await kubectl(n1, "wait", "pod/database", "--for=condition=Ready", "--timeout=180s");
    await k8s(n1, ["set", "annotations=k8sd/v1alpha/lifecycle/remove-dead-nodes-after=1m"]);

    await stops(w1);
    const stoppedAt = Date.now();
    expect(await w1.readFile("/var/database/state")).toBe("saved\n");
    const podReady = () => fieldOf(n1, "pod", "database", '.status.conditions[?(@.type=="Ready")].status');
    await expect.poll(podReady).toBe("False");
    await w1.powerOff();
    await w1.boot();
    await waitForDaemon(w1);
    await expect.poll(() => statusText(n1), { interval: 3_000 }).toMatch(/node w1 is stopped.*'k8s start'/);
    // A dead node would be removed by then.
    await new Promise((resolve) => setTimeout(resolve, stoppedAt + 80_000 - Date.now()));
    expect(await members(n1)).toEqual({ n1: "active", w1: "active" });
    await isStopped(w1);

    // Containers outlive their runtime.
    await n1.run("systemctl", "stop", "k8s-containerd");
    await stops(n1);
    for (const host of [w1, n1]) expect(await k8s(host, ["start"])).toMatchObject({ exitCode: 0 });
    for (const host of [n1, w1]) await becomesReady(host);
    await expect.poll(podReady, { interval: 1_000 }).toBe("True");
    await fetches(n1, "client", await fieldOf(n1, "pod", "database", ".status.podIP"), "database");
    expect(await kubectl(n1, "logs", "database", "--previous")).toBe("saving\n");
    await expect.poll(() => statusText(n1), { interval: 3_000 }).not.toContain("stopped");
  });
});

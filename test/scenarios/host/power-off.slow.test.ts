import { describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { becomesReady, bootstrap, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const pod = (name: string, script: string) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name },
  spec: {
    containers: [
      {
        name: "main",
        image: webImage,
        imagePullPolicy: "IfNotPresent",
        command: ["sh", "-c", script],
        volumeMounts: [{ name: "disk", mountPath: "/disk" }],
      },
    ],
    volumes: [{ name: "disk", hostPath: { path: "/srv/disk", type: "DirectoryOrCreate" } }],
  },
});

/** On SIGTERM it asks the API server for eight seconds, as a database that hands over its role. */
const database = `
end() {
  echo begun >>/disk/log
  for i in 1 2 3 4 5 6 7 8; do
    nc -w 1 "$KUBERNETES_SERVICE_HOST" 443 </dev/null && echo reached >>/disk/log || echo lost >>/disk/log
    sleep 1
  done
  echo done >>/disk/log
  exit 0
}
trap end TERM
echo up >>/disk/log
while :; do sleep 0.2; done`;

describe.skipIf(reason !== undefined)("a machine that is switched off", () => {
  test("gives Pods their time with network and disk, waits half a minute at most, and runs them again", async () => {
    await using host = await createNode({ staged: await stagedForTests() });
    await bootstrap(host);
    await becomesReady(host, "180s");
    const deaf = ["a", "b", "c"].map((name) => pod(name, "trap '' TERM; while :; do sleep 1; done"));
    await host.writeFile(
      "/root/pods.yaml",
      [...deaf, pod("database", database)].map((each) => stringify(each)).join("---\n"),
    );
    await kubectl(host, "apply", "-f", "/root/pods.yaml");
    await kubectl(host, "wait", "--for=condition=Ready", "pod", "--all", "--timeout=120s");
    const log = async () => (await host.run("cat", "/srv/disk/log")).stdout.trim().split("\n");
    expect(await log()).toEqual(["up"]);

    // Other programs of the node come and go without the Pods.
    await host.run("systemctl", "restart", "k8s-containerd", "k8s-kubelet");
    await host.run("systemctl", "stop", "k8s-kube-proxy");
    await becomesReady(host, "180s");
    expect(await log()).toEqual(["up"]);

    const start = performance.now();
    await host.powerOff();
    const seconds = (performance.now() - start) / 1000;
    console.log(`off after ${seconds.toFixed(1)} s`);
    expect(seconds).toBeLessThan(30);
    await host.boot();
    expect(await log()).toEqual(["up", "begun", ...Array.from({ length: 8 }, () => "reached"), "done"]);
    await becomesReady(host, "180s");
    await kubectl(host, "wait", "--for=condition=Ready", "pod", "--all", "--timeout=120s");
  });
});

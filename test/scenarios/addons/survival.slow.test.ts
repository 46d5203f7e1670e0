import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { addon, shows, writeShop } from "./shop.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const config = `
cluster-config: { network: { enabled: true } }
addons:
  - { name: offers, path: /root/manifests }
  - { name: web, path: /root/web, namespace: shop, values-files: [/root/values.yaml] }
`;
/** Keeps Helm waiting in each hook until the test lets it go on. */
const hook = `apiVersion: v1
kind: Pod
metadata:
  name: gate
  annotations: { helm.sh/hook: "pre-install,post-upgrade,pre-delete" }
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 0
  volumes: [{ name: gate, hostPath: { path: /root/gate } }]
  containers:
    - name: wait
      image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
      command: [sh, -c, "touch /gate/reached; while [ -e /gate/hold ]; do sleep 1; done"]
      volumeMounts: [{ name: gate, mountPath: /gate }]
`;

describe.skipIf(reason !== undefined)("add-ons", () => {
  const stack = new AsyncDisposableStack();
  let host: Host;
  let spare: Host;
  beforeAll(async () => {
    const staged = await stagedForTests();
    const network = stack.use(await createNodeNetwork(staged));
    host = stack.use(await createNode({ staged, network, name: "n1" }));
    spare = stack.use(await createNode({ staged, network, name: "spare" }));
    await writeShop(host);
    await bootstrap(host, config);
    await shows(host, /offers +ready.*\nweb +ready/);
    await host.writeFile("/root/web/templates/hook.yaml", hook);
  });
  afterAll(() => stack.disposeAsync());

  const apply = ["apply", "held", "/root/web", "-n", "held", "-f", "/root/values.yaml"];
  test.each([
    ["install", apply, /held +ready/],
    ["upgrade", [...apply, "--set", "replicaCount=2"], /held +ready/],
    ["removal", ["remove", "held"], /^name(?!.*held)/s],
  ])("converge after k8sd is killed in a hook of a chart's %s", async (_what, argv, result) => {
    await host.run("sh", "-c", "mkdir -p /root/gate; rm -f /root/gate/reached; touch /root/gate/hold");
    await addon(host, ...argv, "--no-wait");
    const isReached = async () => (await host.tryRun(["test", "-e", "/root/gate/reached"])).exitCode === 0;
    await expect.poll(isReached, { timeout: 120_000, interval: 500 }).toBe(true);
    await host.run("systemctl", "kill", "--kill-who=main", "--signal=KILL", "k8sd");
    await host.run("rm", "/root/gate/hold");
    await shows(host, result);
    expect(await kubectl(host, "get", "pvc", "-n", "held", "-o", "name")).toContain("web-data");
  });

  test("are back after a restore on a new machine, without their files", async () => {
    await host.run("k8s", "snapshot", "key", "--out", "/root/key");
    const { path } = JSON.parse((await k8s(host, ["snapshot", "save", "--output-format", "json"])).stdout) as {
      path: string;
    };
    await spare.writeFile("/root/key", await readFile(join(host.root, "root/key")), 0o600);
    await spare.writeFile("/root/saved", await readFile(join(host.root, path)), 0o600);
    await host.run("systemctl", "stop", "k8sd", "k8s-kube-apiserver", "k8s-kubelet");
    const restored = await k8s(spare, [
      "snapshot",
      "restore",
      "/root/saved",
      "--key-file",
      "/root/key",
      "--yes",
      "--address",
      spare.address,
    ]);
    expect(restored.exitCode, restored.stderr).toBe(0);
    await kubectl(spare, "delete", "deployment", "web", "-n", "shop");
    await kubectl(spare, "delete", "configmap", "prices", "-n", "offers");
    for (const name of ["offers", "web"]) expect(await addon(spare, "apply", name)).toContain("ready");
    expect(await kubectl(spare, "get", "configmaps", "-n", "offers", "-o", "name")).toContain("prices");
  });
});

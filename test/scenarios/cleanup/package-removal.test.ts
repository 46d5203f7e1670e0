import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { scanHost } from "../../hosts/scan.ts";
import type { Host, HostSnapshot } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const pod = `
apiVersion: v1
kind: Pod
metadata: { name: web }
spec:
  containers:
    - { name: web, image: "${webImage}", imagePullPolicy: IfNotPresent, volumeMounts: [{ name: memory, mountPath: /memory }] }
  volumes: [{ name: memory, emptyDir: { medium: Memory } }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80 }] }
`;

/** A package manager stops the services, runs the hook, and deletes the package's files. */
describe.skipIf(reason !== undefined)("the removal of the package without 'k8s leave'", () => {
  let host: Host;
  let before: HostSnapshot;

  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests() });
    before = await host.snapshot();
    await bootstrap(host);
    await becomesReady(host, "120s");
    await host.writeFile("/run/pod.yaml", pod);
    // Fails until Kubernetes has created the default service account.
    const apply = () => kubectl(host, "apply", "-f", "/run/pod.yaml");
    await vi.waitFor(apply, { timeout: 60_000, interval: 1_000 });
    await kubectl(host, "wait", "pod/web", "--for=condition=Ready", "--timeout=120s");
    await host.run("rm", "/run/pod.yaml");
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  test("comes after hooks that limit the open files of containers, unless the administrator does", async () => {
    const directory = "/etc/systemd/system/snap.k8s.containerd.service.d";
    const file = `${directory}/containerd-defaults.conf`;
    const hook = await readFile(join(import.meta.dirname, "../../../snap/hooks/configure"), "utf8");
    await host.writeFile("/run/configure", hook, 0o755);
    const configure = async () => {
      await host.run("/run/configure");
      return host.readFile(file);
    };
    const ours = await configure();
    expect(ours).toContain("LimitNOFILE=1048576\n");
    // The file of earlier releases.
    await host.writeFile(file, ours.replace("=1048576", "=infinity"));
    expect(await configure()).toBe(ours);
    await host.writeFile(file, "[Service]\nLimitNOFILE=infinity\n");
    expect(await configure()).toBe("[Service]\nLimitNOFILE=infinity\n");
    await host.run("rm", "-r", "/run/configure", directory);
  });

  test("does not clean up a running node, and explains what to do", async () => {
    const { exitCode, stderr } = await k8s(host, ["x-cleanup", "containerd"]);
    expect(exitCode).toBe(1);
    expect(stderr).toMatch(
      /cannot clean up the containerd of this node: its containerd is running\. Run 'k8s leave' first/,
    );
    expect(await kubectl(host, "get", "pod", "web", "-o", "jsonpath={.status.phase}")).toBe("Running");
  });

  test("leaves no processes, mounts, interfaces, routes, firewall rules or files", async () => {
    await host.run("systemctl", "stop", "k8sd", "k8s-*");
    const hook = await readFile(join(import.meta.dirname, "../../../snap/hooks/remove"), "utf8");
    await host.writeFile("/run/remove", hook, 0o755);
    await host.writeFile("/var/snap/k8s/common/default-storage/pvc-2/data", "precious");
    const snap = ["SNAP=/snap/k8s/current", "SNAP_COMMON=/var/snap/k8s/common"];
    const { exitCode, stderr } = await host.tryRun(["env", ...snap, "/run/remove"], { timeoutMs: 300_000 });
    expect(exitCode, stderr).toBe(0);
    expect(stderr).toContain("This node did not leave its cluster.");
    expect(stderr).not.toContain("Not all");
    // Repeating the command succeeds.
    for (const part of ["containers", "network", "containerd", "files"]) {
      expect(await k8s(host, ["x-cleanup", part])).toMatchObject({ exitCode: 0 });
    }
    const volume = await host.run("sh", "-c", "cat /var/lib/k8sd/removed-snap-*/default-storage/pvc-2/data");
    expect(volume.stdout).toBe("precious");
    await host.run("rm", "-r", "/run/remove", "/var/lib/k8sd");
    await host.run("sh", "-c", "rm -rf /var/snap/k8s /etc/systemd/system/k8s* /etc/systemd/system/*.wants/k8s*");
    await host.run("systemctl", "daemon-reload");
    await host.tryRun(["systemctl", "reset-failed", "k8s*"]);
    // kubectl created this cache for its caller.
    await host.run("rm", "-rf", "/root/.kube");
    // The first snapshot includes the daemon. The kernel removes interfaces with a delay.
    const daemon = /^- (process (node|MainThread)$|.*(snap\/k8s|k8sd))/;
    const left = async () => (await scanHost(host, before)).filter((line) => !daemon.test(line));
    await expect.poll(left, { timeout: 60_000, interval: 2_000 }).toEqual([]);
  });
});

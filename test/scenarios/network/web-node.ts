import { expect } from "vitest";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { kubectl } from "../../expect-node.ts";
import type { Host } from "../../hosts/types.ts";
import { fetches, fieldOf, startPod } from "../membership/join/pods.ts";

export const nodePort = 30_080;
const hostPort = 8080;
const soon = { timeout: 120_000, interval: 1_000 };

const web = `
apiVersion: v1
kind: Pod
metadata: { name: web, labels: { app: web } }
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - { name: web, image: "${webImage}", imagePullPolicy: IfNotPresent, ports: [{ containerPort: 80, hostPort: ${hostPort} }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { type: NodePort, selector: { app: web }, ports: [{ port: 80, nodePort: ${nodePort} }] }
`;
const denyAll = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: deny }
spec: { podSelector: { matchLabels: { app: web } }, policyTypes: [Ingress] }
`;

async function apply(host: Host, manifest: string): Promise<void> {
  const { exitCode, stderr } = await host.tryRun(["k8s", "kubectl", "apply", "-f", "-"], { stdin: manifest });
  expect(exitCode, stderr).toBe(0);
}

/** Starts the Pods `talker` and `web`; the latter has a Service, a node port and a host port. */
export async function startWeb(host: Host): Promise<void> {
  await startPod(host, "talker", host.name, "sleep", "86400");
  await apply(host, web);
  await kubectl(host, "wait", "pod/web", "--for=condition=Ready", "--timeout=180s");
}

/** What `talker` prints when it connects; empty for success. */
export function connect(host: Host, address: string, port: number): Promise<string> {
  return kubectl(host, "exec", "talker", "--", "sh", "-c", `nc -w 3 ${address} ${port} </dev/null 2>&1 || true`);
}

/** Checks each way to `web`, and the way from a Pod to another machine. */
export async function expectTraffic(host: Host): Promise<void> {
  await fetches(host, "talker", await fieldOf(host, "pod", "web", ".status.podIP"), "web");
  await fetches(host, "talker", await fieldOf(host, "service", "web", ".spec.clusterIP"), "web");
  for (const port of [nodePort, hostPort]) {
    const argv = ["curl", "-sS", "--max-time", "3", `http://${host.address}:${port}/cgi-bin/hostname`];
    const page = () => host.network.run(...argv).then(({ stdout }) => stdout.trim(), String);
    await expect.poll(page, { ...soon, message: `port ${port}` }).toBe("web");
  }
  // The switch has no route to Pods, so its refusal arrives only if the packet was masqueraded.
  await expect.poll(() => connect(host, host.network.gateway, 9), soon).toContain("refused");
}

/** Checks that a policy isolates `web` until it is deleted. */
export async function expectPolicyEnforced(host: Host): Promise<void> {
  const address = await fieldOf(host, "pod", "web", ".status.podIP");
  await apply(host, denyAll);
  await expect.poll(() => connect(host, address, 80), soon).toContain("timed out");
  await kubectl(host, "delete", "networkpolicy", "deny");
  await fetches(host, "talker", address, "web");
}

import { expect } from "vitest";
import { k8s } from "../../expect-node.ts";
import type { Host } from "../../hosts/types.ts";

/** Enables the agent API on a host, and returns a REST client of `/cluster` whose credentials are in /root/agent.pem. */
export async function enableAgentApi(host: Host) {
  // The host has no images of the features.
  const config = "cluster-config: { dns: { enabled: false }, network: { enabled: true } }";
  const enabled = await k8s(host, ["agent-api", "enable", "--file", "-"], { stdin: config });
  expect(enabled.exitCode, enabled.stderr).toBe(0);
  await host.writeFile("/root/agent.pem", (await k8s(host, ["agent-api", "credentials", "ann"])).stdout, 0o600);
  const ask = async (method: string, body = "", below = "") => {
    const identity = ["--cacert", "/root/agent.pem", "--cert", "/root/agent.pem"];
    const url = `https://${host.address}:9443/api/v1alpha1/cluster${below}`;
    const data = body === "" ? [] : ["--data-binary", body];
    return JSON.parse((await host.run("curl", "-sS", ...identity, "-X", method, ...data, url)).stdout);
  };
  const phase = async () => (await ask("GET")).status.phase;
  const becomes = (wanted: string) =>
    expect
      .poll(phase, { timeout: 400_000, interval: 500 })
      .toBe(wanted)
      .catch(async (cause: unknown) => {
        throw new Error(JSON.stringify(await ask("GET", "", "/tasks"), undefined, 1), { cause });
      });
  /** The version of Kubernetes that a cluster on this host can have. */
  const version = /v\d+\.\d+\.\d+/.exec((await host.run("/snap/k8s/current/bin/kubelet", "--version")).stdout)?.[0];
  return { ask, becomes, version };
}

import type { SecretsStatus } from "@k8sd/api-types";
import { expect } from "vitest";
import { k8s, kubectl } from "../../expect-node.ts";
import type { Host } from "../../hosts/types.ts";
import { etcdctl } from "../recovery/three.ts";

export const canary = "canary-in-plain-text";

/** Arguments for a bootstrap without encryption. `allowEncryption` removes them again. */
export const withoutEncryption = '"k8sd/v1alpha/args/kube-apiserver": "--encryption-provider-config=-"';
export const allowEncryption = (host: Host) =>
  host.run("k8s", "set", "args.kube-apiserver-=--encryption-provider-config");

export const createCanary = (host: Host, name: string, ...argv: string[]): Promise<string> =>
  kubectl(host, "create", "secret", "generic", name, `--from-literal=value=${canary}`, ...argv);

export async function expectReadable(host: Host, name: string): Promise<void> {
  const read = async () => atob(await kubectl(host, "get", "secret", name, "-o", "jsonpath={.data.value}"));
  await expect.poll(read, { timeout: 120_000, interval: 2_000 }).toBe(canary);
}

/** The files of the host's datastore that contain a text. */
export async function filesWith(host: Host, text = canary): Promise<string> {
  const lib = "/var/snap/k8s/common/var/lib";
  return (await host.tryRun(["grep", "-rlsF", text, `${lib}/k8s-datastore`, `${lib}/etcd/data`])).stdout;
}

export async function secrets(host: Host, command: "status" | "enable" | "rotate"): Promise<SecretsStatus> {
  const { exitCode, stdout, stderr } = await k8s(host, ["secrets", command, "--output-format", "json"]);
  expect(exitCode, stderr).toBe(0);
  return JSON.parse(stdout) as SecretsStatus;
}

/** Checks that the Secret is readable, stored with the cluster's key, and in no file. @returns the key's name */
export async function expectEncrypted(host: Host, name: string): Promise<string> {
  await expectReadable(host, name);
  const status = await secrets(host, "status");
  expect(status).toMatchObject({ encryption: "on", secrets: { plain: 0 } });
  const stored = await etcdctl(host, "get", `/registry/secrets/default/${name}`, "--print-value-only");
  expect(stored.slice(0, 64)).toContain(`k8s:enc:secretbox:v1:${status.key?.name}:`);
  expect(await filesWith(host)).toBe("");
  return status.key?.name ?? "";
}

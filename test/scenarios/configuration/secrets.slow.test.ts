import { randomBytes } from "node:crypto";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { etcdctl } from "../recovery/three.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const file = "/etc/k8s-encryption.yaml";
const encryption = `--encryption-provider-config=${file} --encryption-provider-config-automatic-reload`;
const secretbox = { secretbox: { keys: [{ name: "key1", secret: randomBytes(32).toString("base64") }] } };
const identity = { identity: {} };
const soon = { timeout: 240_000, interval: 3_000 };

describe.skipIf(reason !== undefined)("a user's own encryption of Secrets in a running cluster", () => {
  let host: Host;
  beforeAll(async () => {
    host = await createNode({ name: "n1", staged: await stagedForTests() });
    await bootstrap(host, "cluster-config: { network: { enabled: true }, metrics-server: { enabled: false } }\n");
    await becomesReady(host);
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  function writeProviders(...providers: readonly object[]): Promise<void> {
    const kind = { apiVersion: "apiserver.config.k8s.io/v1", kind: "EncryptionConfiguration" };
    return host.writeFile(file, JSON.stringify({ ...kind, resources: [{ resources: ["secrets"], providers }] }));
  }

  /** Rewrites all Secrets as the manual says. @returns the stored form of one */
  async function rewritten(): Promise<string> {
    await host.tryRun(["sh", "-c", "k8s kubectl get secrets -A -o json | k8s kubectl replace -f -"]);
    return etcdctl(host, "get", "/registry/secrets/default/old", "--print-value-only");
  }

  test("covers the earlier Secrets once they are rewritten", async () => {
    await kubectl(host, "create", "secret", "generic", "old", "--from-literal=p=in-plain-text");
    const ours = await host.readFile("/var/snap/k8s/common/var/lib/k8sd/state/encryption-config.yaml");
    await writeProviders(secretbox, ...parse(ours).resources[0].providers);
    const change = `args.kube-apiserver+=${encryption}`;
    expect((await k8s(host, ["set", change])).stderr).toContain("encrypted with the key of k8sd");
    await host.run("k8s", "set", "--force", change);
    await expect.poll(rewritten, soon).toMatch(/^k8s:enc:secretbox:v1:key1:/);
    expect((await k8s(host, ["secrets", "rotate"])).stderr).toContain(`your own --encryption-provider-config=${file}`);
  });

  test("is not dropped by a new value of the annotation", async () => {
    const oidc = "--oidc-issuer-url=https://127.0.0.1:5556 --oidc-client-id=k8s";
    const { exitCode, stderr } = await k8s(host, ["set", `annotations=k8sd/v1alpha/args/kube-apiserver=${oidc}`]);
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining("k8s set args.kube-apiserver+=")]);
    expect((await host.run("k8s", "get", "annotations")).stdout).toContain(encryption);
  });

  test("can be removed as the manual says", async () => {
    await writeProviders(identity, secretbox);
    await expect.poll(rewritten, soon).toContain("in-plain-text");
    await host.run("k8s", "set", "--force", `args.kube-apiserver-=${encryption}`);
    const started = async () => (await host.run("cat", "/var/snap/k8s/common/lock/started-args/kube-apiserver")).stdout;
    await expect.poll(started, soon).not.toContain(file);
    await expect.poll(async () => (await k8s(host, ["kubectl", "get", "secret", "old"])).exitCode, soon).toBe(0);
  });
});

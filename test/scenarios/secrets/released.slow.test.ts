import { copyFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { callDaemon, createNode, createNodeNetwork } from "../../node.ts";
import { type Staged, stagedForTests } from "../../stage.ts";
import { keyFile, restore, save } from "../backup/snapshots.ts";
import { openNode } from "../released/open.ts";
import {
  allowEncryption,
  canary,
  createCanary,
  expectEncrypted,
  expectReadable,
  filesWith,
  secrets,
} from "./canary.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const pki = "/etc/kubernetes/pki";
const keepChanging = `while sleep 0.3; do curl -s -o /dev/null --cacert ${pki}/ca.crt -X PATCH \
  --cert ${pki}/apiserver-kubelet-client.crt --key ${pki}/apiserver-kubelet-client.key \
  -H 'Content-Type: application/merge-patch+json' -d '{"stringData":{"changed":"'"$(date -Ins)"'"}}' \
  https://127.0.0.1:6443/api/v1/namespaces/kube-public/secrets/many-99; done`;
const soon = { timeout: 240_000, interval: 2_000 };

describe.skipIf(reason !== undefined)("the Secrets of a released cluster on SQLite", () => {
  const stack = new AsyncDisposableStack();
  let staged: Staged;
  let network: Network;
  let n1: Host;
  let plainSnapshot = "";
  let optedOutSnapshot = "";
  const keys: string[] = [];

  beforeAll(async () => {
    staged = await stagedForTests();
    network = stack.use(await createNodeNetwork(staged));
    n1 = stack.use(await openNode("e00997b8", "control-plane-sqlite", { name: "n1", staged, network }));
    // The daemon restarts this release's kube-apiserver once.
    await vi.waitFor(async () => {
      const operations = expect.arrayContaining([expect.objectContaining({ kind: "update", state: "done" })]);
      expect(await callDaemon(n1, "GET", "/1.0/k8sd/operations")).toMatchObject({ metadata: { operations } });
    }, soon);
    await vi.waitFor(() => createCanary(n1, "canary"), soon);
    await n1.run("k8s", "snapshot", "key", "--out", keyFile, "--replace");
    plainSnapshot = await save(n1);
    await n1.run("k8s", "set", "args.kube-apiserver+=--encryption-provider-config=-");
    optedOutSnapshot = await save(n1);
    await allowEncryption(n1);
  });
  afterAll(() => stack.disposeAsync());

  async function expectNewKey(host: Host): Promise<void> {
    const key = await expectEncrypted(host, "canary");
    expect(keys).not.toContain(key);
    keys.push(key);
  }

  test("are in no file after 'k8s secrets enable', also deleted, large, immutable and changing ones, and hundreds in another namespace", async () => {
    await createCanary(n1, "deleted");
    await kubectl(n1, "delete", "secret", "deleted");
    await createCanary(n1, "large", `--from-literal=more=${canary.repeat(3_000)}`);
    await kubectl(n1, "patch", "secret", "large", "-p", '{"immutable":true}');
    const items = Array.from({ length: 300 }, (_, count) => ({
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: `many-${count}`, namespace: "kube-public" },
      stringData: { value: canary },
    }));
    await n1.writeFile("/root/many.json", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    await kubectl(n1, "create", "--validate=false", "-f", "/root/many.json");
    await n1.writeFile("/root/change", keepChanging);
    await n1.run("systemd-run", "--unit=change", "sh", "/root/change");
    expect(await secrets(n1, "status")).toMatchObject({ encryption: "off", secrets: { encrypted: 0 } });
    expect(await filesWith(n1)).not.toBe("");
    await secrets(n1, "enable");
    await n1.run("systemctl", "stop", "change");
    expect(await kubectl(n1, "get", "secret", "-n", "kube-public", "many-99", "-o", "json")).toContain('"changed"');
    await expectNewKey(n1);
    await expectReadable(n1, "large");
  });

  test("are encrypted again after a restore of a snapshot from before", async () => {
    await restore(n1, plainSnapshot);
    await expectReadable(n1, "canary");
    await expect.poll(async () => (await secrets(n1, "status")).phase ?? "done", soon).toBe("done");
    await expectNewKey(n1);
  });

  test("are readable after a restore that switches the encryption off, and after one that switches it on", async () => {
    const encrypted = await save(n1);
    await restore(n1, optedOutSnapshot);
    await expectReadable(n1, "canary");
    expect(await secrets(n1, "status")).toMatchObject({ encryption: "off", secrets: { encrypted: 0 } });
    await restore(n1, encrypted);
    expect(await expectEncrypted(n1, "canary")).toBe(keys.at(-1));
  });

  test("are readable on a new machine with a snapshot from the middle of a rotation, which ends there", async () => {
    const { exitCode, stderr } = await k8s(n1, ["secrets", "rotate", "--timeout", "10s"]);
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining("It continues")]);
    const saved = await save(n1);
    const spare = stack.use(await createNode({ name: "spare", staged, network }));
    await copyFile(join(n1.root, saved), join(spare.root, "root/snapshot"));
    await copyFile(join(n1.root, keyFile), join(spare.root, keyFile));
    await n1.cutPower();
    await restore(spare, "/root/snapshot", "--engine", "etcd");
    await expectReadable(spare, "canary");
    await expect.poll(async () => (await secrets(spare, "status")).phase ?? "done", soon).toBe("done");
    await expectNewKey(spare);
  });
});

import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join, normalize } from "node:path";
import { exists } from "@k8sd/lib/read-file.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { temporaryFolder } from "../../../../../../datastore/test/support/engine-process.ts";
import { kubeApiserver } from "../../../../../src/core/components/kube-apiserver.ts";
import { createPaths } from "../../../../../src/core/host/paths.ts";
import { readArgs } from "../../../../../src/core/host/services/read-args.ts";
import { createServiceFiles } from "../../../../../src/core/host/services/service-files.ts";
import { changeNode } from "../../../../../src/core/node/spec.ts";
import { keysWrite, onlyNewest, withNewKey } from "../../../../../src/core/secrets/encryption-keys.ts";
import { createSeal } from "../../../../../src/core/secrets/seal.ts";
import {
  applyEncryption,
  collectKeys,
  withEncryptionOf,
} from "../../../../../src/subsystems/backup/restore/restore-encryption.ts";
import type { SavedCluster } from "../../../../../src/subsystems/backup/restore/restore-facts.ts";
import { aPreparation } from "../../../../support/bootstrap-input.ts";

type Encryption = "off" | "k8sd" | "own" | "deleted";

const flag = "--encryption-provider-config";
const sealKey = Buffer.alloc(32, 7);
const seal = createSeal(sealKey);
const keys = onlyNewest(withNewKey(undefined, seal, 0));
const stored: Readonly<Record<Encryption, string>> = {
  off: "k8s\0plain",
  deleted: "k8s\0plain",
  k8sd: `k8s:enc:secretbox:v1:${keys.newest.name}:data`,
  own: "k8s:enc:aescbc:v1:key1:data",
};
const ownFile = (name: string): string =>
  `resources: [{ resources: [secrets], providers: [{ aescbc: { keys: [{ name: ${name}, secret: c2VjcmV0 }] } }] }]`;

/** A control plane with the files of its kube-apiserver. */
async function controlPlane(present: Encryption) {
  const folder = await temporaryFolder();
  onTestFinished(async () => await folder[Symbol.asyncDispose]());
  const root = folder.path;
  const paths = createPaths({ root, snap: join(root, "snap"), snapCommon: join(root, "common") });
  const own = join(root, "own.yaml");
  const { input } = aPreparation({ kubernetes: true, paths });
  const configOf = (encryption: Encryption) => ({
    ...input.config,
    apiserver: { ...input.config.apiserver, "encrypt-secrets": encryption === "k8sd" },
    annotations: {
      "k8sd/v1alpha/args/kube-apiserver": `--v=3 ${{ off: "", k8sd: "", own: `${flag}=${own}`, deleted: `${flag}=-` }[encryption]}`,
    },
  });
  const node = changeNode(input, { config: configOf(present) });
  const files = createServiceFiles(paths);
  await files.apply(kubeApiserver.render(node.spec).service, "keep");
  await mkdir(paths.state, { recursive: true });
  await writeFile(own, ownFile("key1"));
  if (present === "k8sd") await writeFile(paths.encryptionConfig, "present keys");

  /** @returns the arguments with which kube-apiserver starts */
  async function restore(configured: Encryption, actual = configured, force = false) {
    const { key, value } = keysWrite(keys, seal);
    const values = new Map(actual === "k8sd" ? [[key, JSON.stringify(value)]] : []);
    const secrets = { sealKey: sealKey.toString("base64") };
    const saved = { config: configOf(configured), content: { values }, secrets } as unknown as SavedCluster;
    const needed = new Set<string>();
    const visit = collectKeys("/registry/secrets/", needed);
    visit({ key: Buffer.from("/registry/secrets/default/a"), value: Buffer.from(stored[actual]) });
    visit({ key: Buffer.from("/registry/pods/default/a"), value: Buffer.from(stored.off) });
    const { node: after, refusal } = await withEncryptionOf(saved, needed, node);
    if (refusal !== undefined && !(force && refusal.forceable)) throw new Error(refusal.message);
    await applyEncryption(after.spec, files);
    return readArgs(paths, "kube-apiserver");
  }
  return { paths, own, restore };
}

const all = ["off", "k8sd", "own", "deleted"] as const;

test.each(all.flatMap((present) => all.map((saved) => [present, saved] as const)))(
  "kube-apiserver with the encryption %s can read a snapshot with %s",
  async (present, saved) => {
    const { paths, own, restore } = await controlPlane(present);
    const args = await restore(saved);
    const isOurs = saved === "k8sd" || (saved === "off" && present === "k8sd");
    const other = saved === "own" ? own : undefined;
    expect([args.get(flag), args.get("--v")]).toEqual([isOurs ? paths.encryptionConfig : other, "3"]);
    expect(await exists(paths.encryptionConfig)).toBe(isOurs && present === "k8sd");
  },
);

test("keeps the node's arguments when those of the snapshot never took effect", async () => {
  const { paths, restore } = await controlPlane("k8sd");
  expect((await restore("deleted", "k8sd")).get(flag)).toBe(paths.encryptionConfig);
});

test.each([
  ["is empty", "", /own\.yaml, which is missing on this node or is not valid/],
  ["has another key", ownFile("key2"), /own\.yaml lacks .*\(aescbc:key1\)/],
])("refuses when the user's file %s", async (_name, text, message) => {
  const { paths, own, restore } = await controlPlane("k8sd");
  await writeFile(own, text);
  await expect(restore("own")).rejects.toThrow(message);
  expect(await readFile(paths.encryptionConfig, "utf8")).toBe("present keys");
});

test("refuses when an edit of the argument file hides the snapshot's keys", async () => {
  const { paths, own, restore } = await controlPlane("k8sd");
  await writeFile(join(paths.args, "kube-apiserver"), `${flag}=${own}\n`);
  await expect(restore("k8sd")).rejects.toThrow(`secretbox:${keys.newest.name}`);
});

test("a forced restore keeps the node's arguments", async () => {
  const { paths, own, restore } = await controlPlane("k8sd");
  await writeFile(own, "");
  expect((await restore("own", "own", true)).get(flag)).toBe(paths.encryptionConfig);
});

test.each(["SNAP", "SNAP_COMMON", "SNAP_DATA"].flatMap((name) => [`$${name}`, `\${${name}}`]))(
  "finds the user's file below %s",
  async (variable) => {
    const { paths, own, restore } = await controlPlane("off");
    vi.stubEnv("SNAP_DATA", paths.snap);
    onTestFinished(() => void vi.unstubAllEnvs());
    await mkdir(paths.snap);
    await writeFile(join(paths.args, "kube-apiserver"), `${flag}=${variable}/../own.yaml\n`);
    expect(normalize((await restore("own")).get(flag) ?? "")).toBe(own);
  },
);

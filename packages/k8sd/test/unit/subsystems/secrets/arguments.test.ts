import type { BootstrapConfig } from "@k8sd/api-types";
import { describe, expect, test } from "vitest";
import { kubeApiserver } from "../../../../src/core/components/kube-apiserver.ts";
import { emptyClusterConfig } from "../../../../src/core/config/types.ts";
import { changeNode } from "../../../../src/core/node/spec.ts";
import { nextConfig } from "../../../../src/subsystems/configuration/change/next-config.ts";
import { refuseOwnEncryption } from "../../../../src/subsystems/membership/join/prepare.ts";
import { refuseVersions } from "../../../../src/subsystems/membership/join/version-check.ts";
import { walOf } from "../../../../src/subsystems/secrets/erase/replace-wal.ts";
import { aPreparation } from "../../../support/bootstrap-input.ts";

const flag = "--encryption-provider-config";
const reload = `${flag}-automatic-reload`;
const nodeWith = (config: BootstrapConfig = {}) => aPreparation({ kubernetes: true, config }).input;
const annotated = (text: string): BootstrapConfig => ({
  "cluster-config": { annotations: { "k8sd/v1alpha/args/kube-apiserver": text } },
});
const node = nodeWith();

describe("a new cluster", () => {
  test("gives kube-apiserver the keys of k8sd", () => {
    const { args } = kubeApiserver.render(node.spec).service;
    expect(args).toMatchObject({ [flag]: node.spec.paths.encryptionConfig, [reload]: "true" });
  });

  test.each([
    [annotated(`${flag}=/etc/own.yaml`), "/etc/own.yaml"],
    [{ "extra-node-kube-apiserver-args": { [flag]: "/etc/own.yaml" } }, "/etc/own.yaml"],
    [annotated(`${flag}=-`), undefined],
  ])("leaves the encryption to a user with %j", (config, file) => {
    const { spec } = nodeWith(config);
    const { args } = kubeApiserver.render(spec).service;
    expect([spec.encryptsSecrets, args[flag], args[reload]]).toEqual([undefined, file, undefined]);
  });

  test("restarts kube-apiserver for new keys when the user has switched the reload off", () => {
    const marksOf = ({ spec }: typeof node) => kubeApiserver.render(spec).service.restartMarks;
    expect(marksOf(nodeWith(annotated(`${reload}=false`)))).toContain(node.spec.paths.encryptionConfig);
    expect(marksOf(node)).not.toContain(node.spec.paths.encryptionConfig);
  });
});

test("an existing cluster keeps its arguments", () => {
  const { spec } = changeNode(node, { config: { ...node.config, apiserver: {} } });
  expect(Object.keys(kubeApiserver.render(spec).service.args).filter((name) => name.startsWith(flag))).toEqual([]);
});

describe("a cluster whose Secrets k8sd encrypts", () => {
  test.each([`${flag}=/etc/own.yaml`, `${flag}=-`, `${flag}=`])("accepts %s only with --force", (text) => {
    const edits = [{ component: "kube-apiserver", action: "add", arguments: text }] as const;
    const request = { change: emptyClusterConfig(), edits };
    expect(() => nextConfig(node.config, request)).toThrow("encrypted with the key of k8sd");
    const { spec } = changeNode(node, { config: nextConfig(node.config, { ...request, force: true }).config });
    expect(Object.values(kubeApiserver.render(spec).service.args)).not.toContain(spec.paths.encryptionConfig);
  });

  test("refuses a control plane with a file of its own", () => {
    const own = { extraArgs: { "kube-apiserver": { [flag]: "/etc/own.yaml" } } };
    expect(() => refuseOwnEncryption(node.config, own)).toThrow("k8sd encrypts the Secrets of this cluster");
    expect(() => refuseOwnEncryption(emptyClusterConfig(), own)).not.toThrow();
  });

  test("refuses a control plane with an earlier k8sd, but no worker", async () => {
    const deps = { ledger: { members: async () => [] }, kube: () => undefined };
    const join = (role: "worker" | "control-plane", versions: Record<string, string>) =>
      refuseVersions({ nodeId: "n2", name: "n2", role, versions }, node.config, deps, new AbortController().signal);
    await expect(join("control-plane", {})).rejects.toThrow("cannot read the cluster's encrypted Secrets");
    await expect(join("control-plane", { secrets: "secretbox" })).resolves.toBeUndefined();
    await expect(join("worker", {})).resolves.toBeUndefined();
  });
});

test("the WAL of etcd is found by its arguments, and left alone when etcd never deletes it", () => {
  const walWith = (args: Record<string, string>) => walOf(new Map(Object.entries(args)), "/data");
  expect(walWith({})).toEqual({ directory: "/data/member/wal", snapshots: "/data/member/snap", kept: 5 });
  expect(walWith({ "--wal-dir": "/fast", "--max-wals": "2" })).toMatchObject({ directory: "/fast", kept: 2 });
  expect(walWith({ "--max-wals": "0" })).toBeUndefined();
});

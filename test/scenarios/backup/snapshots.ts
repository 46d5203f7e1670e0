import { expect } from "vitest";
import { k8s } from "../../expect-node.ts";
import type { Host } from "../../hosts/types.ts";
import { prefix } from "./keys.ts";

export const keyFile = "/root/snapshots.key";

export async function save(host: Host): Promise<string> {
  const saved = await k8s(host, ["snapshot", "save", "--output-format", "json"]);
  expect(saved.exitCode, saved.stderr).toBe(0);
  return (JSON.parse(saved.stdout) as { path: string }).path;
}

export async function restore(host: Host, path: string, ...argv: readonly string[]): Promise<string> {
  const result = await k8s(host, ["snapshot", "restore", path, "--key-file", keyFile, "--yes", ...argv]);
  if (result.exitCode !== 0) throw new Error(`${result.stderr}\n${(await host.journal("k8sd")).slice(-3_000)}`);
  return result.stderr;
}

/** Checks that a watch from this revision on fails, so that clients read all data again. */
export async function expectCompacted(host: Host, revision: number): Promise<void> {
  const { exitCode, stdout, stderr } = await host.tryRun([
    "timeout",
    "20",
    "/snap/k8s/current/bin/etcdctl",
    ...["--endpoints", "https://127.0.0.1:2379", "--cacert", "/etc/kubernetes/pki/etcd/ca.crt"],
    ...["--cert", "/etc/kubernetes/pki/apiserver-etcd-client.crt"],
    ...["--key", "/etc/kubernetes/pki/apiserver-etcd-client.key"],
    ...["watch", prefix, "--prefix", "--rev", String(revision + 1)],
  ]);
  expect([exitCode === 124, `${stdout}${stderr}`]).toEqual([false, expect.stringContaining("compacted")]);
}

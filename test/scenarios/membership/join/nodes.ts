import { expect } from "vitest";
import { k8s, type NodeHost } from "../../../expect-node.ts";
import type { Host } from "../../../hosts/types.ts";
import { callDaemon } from "../../../node.ts";

export const etcdConfig = "datastore-type: etcd\n";

export async function joinToken(host: NodeHost, ...argv: string[]): Promise<string> {
  const result = await k8s(host, ["get-join-token", ...argv]);
  expect(result.exitCode, result.stderr).toBe(0);
  return result.stdout.trim();
}

export function join(host: NodeHost, name: string, token: string, ...argv: string[]) {
  return k8s(host, ["join-cluster", token, "--name", name, "--address", host.address, "--timeout", "180s", ...argv]);
}

/** Joins a cluster. An error contains the output and the end of the log. */
export async function joins(host: NodeHost, name: string, token: string, ...argv: string[]): Promise<void> {
  const result = await join(host, name, token, ...argv);
  if (result.exitCode !== 0) {
    const log = (await host.journal("k8sd")).split("\n").slice(-20).join("\n");
    throw new Error(`${result.stdout}${result.stderr}\n${log}`);
  }
}

/** State of each member in this node's ledger. */
export async function members(host: Host): Promise<Record<string, string>> {
  const answer = await callDaemon(host, "GET", "/1.0/k8sd/members");
  const list = (answer.metadata as { members?: { name: string; state: string }[] } | null)?.members ?? [];
  return Object.fromEntries(list.map(({ name, state }) => [name, state]));
}

/** Role of each etcd member, according to the member on this host. */
export async function etcdMembers(host: Host): Promise<Record<string, "voter" | "learner">> {
  const list = await etcdMemberList(host);
  return Object.fromEntries(list.map(({ name, isLearner }) => [name, isLearner ? "learner" : "voter"]));
}

interface EtcdMember {
  readonly name: string;
  readonly isLearner?: boolean;
  readonly peerURLs: readonly string[];
}

export async function etcdMemberList(host: Host): Promise<readonly EtcdMember[]> {
  const pki = "/etc/kubernetes/pki";
  // A host may have only one of the loopback addresses.
  const endpoints = "https://127.0.0.1:2379,https://[::1]:2379";
  const { stdout } = await host.run(
    "/snap/k8s/current/bin/etcdctl",
    ...["--endpoints", endpoints, "--cacert", `${pki}/etcd/ca.crt`],
    ...["--cert", `${pki}/apiserver-etcd-client.crt`, "--key", `${pki}/apiserver-etcd-client.key`],
    ...["member", "list", "--write-out", "json"],
  );
  return (JSON.parse(stdout) as { members: EtcdMember[] }).members;
}

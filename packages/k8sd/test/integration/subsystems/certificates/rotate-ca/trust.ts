import { createPublicKey } from "node:crypto";
import { readFile } from "node:fs/promises";
import { expect } from "vitest";
import { pkiFiles } from "../../../../../src/core/components/certificates.ts";
import { readKubeconfig } from "../../../../../src/core/kube/kubeconfig.ts";
import { readPair } from "../../../../../src/core/node/own-certificates.ts";
import type { LocalNode } from "../../../../../src/core/node/record.ts";
import { certificateRow, type PairName } from "../../../../../src/core/pki/certificate-table.ts";
import { keyFingerprint, readPrivateKey } from "../../../../../src/core/pki/keys.ts";
import { pemDecode, pemEncode } from "../../../../../src/core/pki/pem.ts";
import type { TestHost } from "../../../../support/fake-host.ts";
import { type Credentials, trustEachOther } from "./handshake.ts";

/** A node whose files are real. Its programs are those that the test plays. */
export interface Node {
  readonly host: TestHost;
  node: LocalNode;
  readonly isWorker: boolean;
}

async function credentials({ node }: Node, name: PairName, ca: string): Promise<Credentials> {
  const pair = await readPair(node, certificateRow(name));
  return { cert: pair?.certificate ?? "", key: pair?.key ?? "", ca };
}

export const authority = ({ node }: Node, name: "ca" | "clientCa" | "etcdCa" | "frontProxyCa") =>
  readFile(pkiFiles(node.spec.paths)[name].crt, "utf8");

async function keysOf({ node }: Node): Promise<{ readonly signs: string; readonly accepted: readonly string[] }> {
  const text = await readFile(pkiFiles(node.spec.paths).serviceAccountKey, "utf8");
  const signs = keyFingerprint(readPrivateKey(text, "key"));
  const others = pemDecode("PUBLIC KEY", text).map((der) =>
    keyFingerprint(createPublicKey(pemEncode("PUBLIC KEY", der))),
  );
  return { signs, accepted: [signs, ...others] };
}

export type Check = (server: Credentials, client: Credentials) => boolean | Promise<boolean>;

/** All programs accept each other, with the files as they are now. A Pod knows the CA of its start. */
export async function expectMutualTrust(
  nodes: readonly Node[],
  podCa: string,
  check: Check = trustEachOther,
): Promise<void> {
  const controlPlanes = nodes.filter(({ isWorker }) => !isWorker);
  for (const server of controlPlanes) {
    const apiserver = await credentials(server, "apiserver", await authority(server, "clientCa"));
    for (const client of nodes) {
      const { certificateAuthority: ca = "" } = (await readKubeconfig(client.node.spec.paths.kubeconfig.kubelet)) ?? {};
      const what = `${client.node.name} at the API server of ${server.node.name}`;
      expect(await check(apiserver, await credentials(client, "kubelet-client", ca)), what).toBe(true);
      expect(await check(apiserver, await credentials(client, "kubelet-client", podCa)), `a Pod, ${what}`).toBe(true);
      const kubelet = await credentials(client, "kubelet", await authority(client, "clientCa"));
      const caller = await credentials(server, "apiserver-kubelet-client", await authority(server, "ca"));
      expect(await check(kubelet, caller), `${server.node.name} at the kubelet of ${client.node.name}`).toBe(true);
    }
    for (const client of controlPlanes) {
      const peer = await credentials(server, "etcd-peer", await authority(server, "etcdCa"));
      const other = await credentials(client, "etcd-peer", await authority(client, "etcdCa"));
      expect(await check(peer, other), `etcd of ${client.node.name} at ${server.node.name}`).toBe(true);
      const proxy = await credentials(client, "front-proxy-client", await authority(client, "ca"));
      const extension = { ...apiserver, ca: await authority(server, "frontProxyCa") };
      expect(await check(extension, proxy), `front proxy of ${client.node.name}`).toBe(true);
      expect((await keysOf(server)).accepted).toContain((await keysOf(client)).signs);
    }
  }
}

/** Everything that a control plane holds. */
export async function copyOf(at: Node) {
  const names = ["admin-client", "kubelet-client", "etcd-peer", "etcd-apiserver-client", "front-proxy-client"] as const;
  const pairs = await Promise.all(names.map(async (name) => ({ name, ...(await credentials(at, name, "")) })));
  return { pairs, key: (await keysOf(at)).signs };
}

/** The number of places where a copy is still accepted. */
export async function opens(
  nodes: readonly Node[],
  { pairs, key }: Awaited<ReturnType<typeof copyOf>>,
): Promise<number> {
  let accepted = 0;
  for (const at of nodes.filter(({ isWorker }) => !isWorker)) {
    const ca = await authority(at, "ca");
    for (const { name, ...pair } of pairs) {
      const trusts = name.startsWith("etcd") ? "etcdCa" : name === "front-proxy-client" ? "frontProxyCa" : "clientCa";
      const server = await credentials(at, "apiserver", await authority(at, trusts));
      if (trustEachOther(server, { ...pair, ca })) accepted += 1;
    }
    if ((await keysOf(at)).accepted.includes(key)) accepted += 1;
  }
  return accepted;
}

import { createPrivateKey, X509Certificate } from "node:crypto";
import { completePki, type PkiOptions } from "@k8sd/k8sd/core/pki/create-missing-certificates.ts";
import { createCsr } from "@k8sd/k8sd/core/pki/csr.ts";
import { generateKey } from "@k8sd/k8sd/core/pki/keys.ts";
import { altNames } from "@k8sd/k8sd/core/pki/name-encoding.ts";
import type { NodeIdentity } from "@k8sd/k8sd/core/pki/node-identity.ts";
import { signRequest } from "@k8sd/k8sd/core/pki/sign-request.ts";
import { execa } from "execa";
import { type Figure, figure, median } from "./result.ts";

const rounds = 30;
const seconds = 3;

const node: NodeIdentity = {
  id: "0a1b2c3d-0000-8000-8000-000000000001",
  nodeName: "n1",
  hostName: "n1",
  addresses: ["10.0.0.5", "fd00::5"],
  serviceIps: ["10.152.183.1"],
  clusterDomain: "cluster.local",
  extraSans: [],
};

/** Measures processor time, as OpenSSL's own benchmark of the same operations does. */
export async function benchPki(): Promise<readonly Figure[]> {
  const now = new Date();
  const options: PkiOptions = {
    role: "control-plane",
    datastore: "managed",
    createAuthorities: true,
    signingKeysOnDisk: true,
    paths: { pki: "/pki", state: "/state" },
    now,
  };
  const times = Array.from({ length: rounds }, () => {
    const begun = process.cpuUsage();
    completePki({}, node, options);
    return usedMs(begun);
  });

  const { cluster } = completePki({}, node, options);
  const authority = {
    certificate: new X509Certificate(cluster["ca-crt"] ?? ""),
    privateKey: createPrivateKey(cluster["ca-key"] ?? ""),
  };
  const subject = { commonName: "system:node:n1", organization: "system:nodes" };
  const request = createCsr(subject, altNames(["n1"], ["10.0.0.5"]), generateKey());
  const openssl = await opensslRates();
  let signed = 0;
  const begun = process.cpuUsage();
  for (; usedMs(begun) < seconds * 1_000; signed += 1)
    signRequest("kubelet", request, { node, role: "worker", authority, now });
  const perSecond = (signed * 1_000) / usedMs(begun);
  // A request is verified and a certificate is signed.
  const reference = 1 / (1 / openssl.sign + 1 / openssl.verify);
  return [
    figure("all certificates of a control plane", median(times), "ms"),
    figure("requests signed per second", perSecond, "1/s", { reference }),
    figure("openssl, P-256 signatures per second", openssl.sign, "1/s"),
    figure("openssl, P-256 verifications per second", openssl.verify, "1/s"),
  ];
}

function usedMs(since: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(since);
  return (user + system) / 1_000;
}

async function opensslRates(): Promise<{ readonly sign: number; readonly verify: number }> {
  const { stdout } = await execa("openssl", ["speed", "-seconds", String(seconds), "ecdsap256"]);
  const [sign = Number.NaN, verify = Number.NaN] = (stdout.trim().split("\n").at(-1) ?? "")
    .split(/\s+/)
    .slice(-2)
    .map(Number);
  return { sign, verify };
}

/**
 * The released commit creates certificates for one year and join tokens for at most 104 days. Tests need them for longer, so
 * this module extends both to twenty years, like the CAs, without other changes.
 */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { glob, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { bitString, fromDer, type Host, sequence, sequenceParts, signWith, time, toDer } from "./checkout.mts";

/** Position of the validity in a certificate (RFC 5280, section 4.1). */
const validityAt = 4;
const dayMs = 86_400_000;
const authorities = ["ca", "client-ca", "front-proxy-ca", "etcd-ca"];
const tokens = "k8sd/tokens/join/";

/** Extends all certificates of a node that is off. @param secrets the cluster's CAs and keys */
export async function prolongCertificates(host: Host, secrets: Readonly<Record<string, string>>): Promise<void> {
  for await (const name of glob(["etc/kubernetes/**/*.{crt,conf}", "var/snap/k8s/common/var/lib/k8sd/state/*.crt"], {
    cwd: host.root,
  })) {
    const file = join(host.root, name);
    const before = await readFile(file, "utf8");
    const after = name.endsWith(".crt") ? await prolonged(before, secrets) : await inKubeconfig(before, secrets);
    if (after !== before) await writeFile(file, after);
  }
}

async function inKubeconfig(text: string, secrets: Readonly<Record<string, string>>): Promise<string> {
  const [, encoded = ""] = /client-certificate-data: "?([\w+/=]+)/.exec(text) ?? [];
  if (encoded === "") return text;
  const pem = await prolonged(Buffer.from(encoded, "base64").toString(), secrets);
  return text.replace(encoded, Buffer.from(pem).toString("base64"));
}

async function prolonged(pem: string, secrets: Readonly<Record<string, string>>): Promise<string> {
  const leaf = new X509Certificate(pem);
  const issuer = authorities.find((name) => {
    const authority = secrets[`${name}-crt`];
    return authority && leaf.issuer !== leaf.subject && leaf.verify(new X509Certificate(authority).publicKey);
  });
  if (issuer === undefined) return pem;
  const authority = new X509Certificate(secrets[`${issuer}-crt`] ?? "");
  const key = createPrivateKey(secrets[`${issuer}-key`] ?? "");
  const [tbs, algorithm] = sequenceParts(fromDer(leaf.raw));
  const parts = sequenceParts(tbs).with(validityAt, sequence(time(leaf.validFromDate), time(authority.validToDate)));
  const signed = sequence(...parts);
  const der = toDer(sequence(signed, algorithm, bitString(signWith(key, toDer(signed)))));
  return new X509Certificate(der).toString();
}

/** Extends all join tokens in the ledger. @param etcdctl runs etcdctl with the node's datastore */
export async function prolongTokens(etcdctl: (...argv: string[]) => Promise<string>): Promise<void> {
  const { kvs } = JSON.parse(await etcdctl("get", tokens, "--prefix", "--write-out=json")) as {
    kvs: readonly { readonly key: string; readonly value: string }[];
  };
  for (const { key, value } of kvs) {
    const token = JSON.parse(Buffer.from(value, "base64").toString()) as object;
    const changed = { ...token, expiresAt: Date.now() + 7_000 * dayMs };
    await etcdctl("put", Buffer.from(key, "base64").toString(), JSON.stringify(changed));
  }
}

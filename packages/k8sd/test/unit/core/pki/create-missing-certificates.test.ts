import { createPrivateKey, generateKeyPairSync, X509Certificate } from "node:crypto";
import { describe, expect, test } from "vitest";
import { completePki } from "../../../../src/core/pki/create-missing-certificates.ts";
import { backdateMs, lifetimes } from "../../../../src/core/pki/lifetimes.ts";
import { nodeUid } from "../../../../src/core/pki/node-identity.ts";
import { withoutOutdated } from "../../../../src/core/pki/without-outdated.ts";
import { namesOf } from "../../../../src/core/pki/x509.ts";
import { aNode, anAuthority, bootstrap, cluster, now, options } from "./support.ts";

describe("completePki", () => {
  test("creates exactly the files of a control plane, readable by root only", () => {
    expect(bootstrap.files.map((file) => file.path).sort()).toEqual(
      [
        ...["ca", "client-ca"].flatMap((name) => [`${name}.crt`, `${name}.key`]),
        "front-proxy-ca.crt",
        "etcd/ca.crt",
        ...[
          "apiserver",
          "apiserver-kubelet-client",
          "front-proxy-client",
          "kubelet",
          "etcd/server",
          "etcd/peer",
        ].flatMap((name) => [`${name}.crt`, `${name}.key`]),
        "apiserver-etcd-client.crt",
        "apiserver-etcd-client.key",
        "serviceaccount.key",
      ]
        .map((file) => `/etc/kubernetes/pki/${file}`)
        .concat(
          ["cluster", "server", "datastore-client"].flatMap((name) => [`/state/${name}.crt`, `/state/${name}.key`]),
        )
        .sort(),
    );
    expect(new Set(bootstrap.files.map((file) => file.mode))).toEqual(new Set([0o600]));
    expect(bootstrap.kubeconfigs.map((entry) => entry.file).sort()).toEqual([
      "admin.conf",
      "controller.conf",
      "kubelet.conf",
      "proxy.conf",
      "scheduler.conf",
    ]);
  });

  test("writes no authority's key when only k8sd signs", () => {
    const files = completePki({}, aNode(), options({ signingKeysOnDisk: false })).files.map((file) => file.path);
    expect(files.filter((path) => /ca\.key$/.test(path))).toEqual([]);
  });

  test("issues the API server's certificate for its service, the node and the extra names", () => {
    const names = namesOf(new X509Certificate(bootstrap.pairs.apiserver?.certificate ?? ""));
    expect(names.dns).toEqual([
      "kubernetes",
      "kubernetes.default",
      "kubernetes.default.svc",
      "kubernetes.default.svc.cluster",
      "kubernetes.default.svc.cluster.local",
      "kubernetes.default.svc.corp.example",
      "n1",
      "machine-1",
      "localhost",
      "api.example.com",
    ]);
    expect(names.ip).toEqual(["10.0.0.5", "fd00::5", "fe80::1", "10.152.183.1", "127.0.0.1", "::1", "192.0.2.7"]);
  });

  test("issues a node that is named after its address a certificate for the address", () => {
    const node = aNode({ nodeName: "192.168.4.33", hostName: "192.168.4.33", addresses: ["192.168.4.33"] });
    const { pairs, cluster: secrets } = completePki({}, node, options());
    const { certificate = "", key = "" } = pairs.kubelet ?? {};
    expect(namesOf(new X509Certificate(certificate))).toEqual({
      dns: ["api.example.com"],
      ip: ["192.168.4.33", "127.0.0.1", "::1", "192.0.2.7"],
    });
    const supplied = { ...secrets, "kubelet-crt": certificate, "kubelet-key": key };
    expect(completePki(supplied, node, options()).pairs.kubelet?.certificate).toBe(certificate);
  });

  test("issues certificates for one year and authorities for twenty, both valid since an hour ago", () => {
    const dates = (pem: string | undefined): readonly number[] => {
      const certificate = new X509Certificate(pem ?? "");
      return [certificate.validFromDate.getTime(), certificate.validToDate.getTime()];
    };
    const second = Math.floor(now.getTime() / 1000) * 1000;
    expect(dates(bootstrap.pairs.kubelet?.certificate)).toEqual([second - backdateMs, second + lifetimes.leaf]);
    expect(dates(cluster["ca-crt"])).toEqual([second - backdateMs, second + lifetimes.authority]);
  });

  test("renews shared certificates for a node that joins after half of their lifetime", () => {
    const later = new Date(now.getTime() + 0.6 * lifetimes.leaf);
    expect(withoutOutdated(cluster, now)).toEqual(cluster);
    const given = withoutOutdated(cluster, later);
    const made = completePki(given, aNode(), options({ createAuthorities: false, now: later })).cluster;
    const before = new Map(Object.entries(cluster));
    const changed = Object.entries(made).filter(([key, pem]) => before.get(key) !== pem);
    expect(changed.map(([key]) => key)).toEqual(
      ["apiserver-kubelet-client", "etcd-apiserver-client"].flatMap((name) => [`${name}-crt`, `${name}-key`]),
    );
    const foreign = { ...cluster, "client-ca-key": "", "etcd-ca-key": "" };
    expect(withoutOutdated(foreign, later)).toEqual(foreign);
  });

  test("issues a joining node's own certificates with the cluster's authorities", () => {
    const joined = completePki(cluster, aNode({ nodeName: "n2" }), options({ createAuthorities: false }));
    const own = new X509Certificate(joined.pairs.kubelet?.certificate ?? "");
    expect(own.verify(new X509Certificate(cluster["ca-crt"] ?? "").publicKey)).toBe(true);
    expect(own.subject).toContain("CN=system:node:n2");
    expect(joined.cluster).toEqual(cluster);
    expect(joined.pairs.apiserver).not.toEqual(bootstrap.pairs.apiserver);
    expect(joined.pairs["apiserver-kubelet-client"]).toEqual(bootstrap.pairs["apiserver-kubelet-client"]);
  });

  test("puts the node's UID into its components' client certificates, not into the administrator's", () => {
    const uidOf = ({ certificate }: { readonly certificate: string }) =>
      /1\.3\.6\.1\.4\.1\.57683\.2=(.*)/.exec(new X509Certificate(certificate).subject)?.[1];
    const uid = nodeUid(aNode().id);
    expect(bootstrap.kubeconfigs.map((entry) => [entry.file, uidOf(entry)])).toEqual([
      ["admin.conf", undefined],
      ["controller.conf", uid],
      ["kubelet.conf", uid],
      ["proxy.conf", uid],
      ["scheduler.conf", uid],
    ]);
  });

  test("gives a worker two authorities without their keys, and its own certificates", () => {
    const worker = completePki(cluster, aNode(), options({ role: "worker", createAuthorities: false }));
    expect(worker.files.map((file) => file.path)).toEqual(
      ["ca.crt", "client-ca.crt", "kubelet.crt", "kubelet.key"]
        .map((file) => `/etc/kubernetes/pki/${file}`)
        .concat(["/state/server.crt", "/state/server.key"]),
    );
    expect(worker.kubeconfigs.map((entry) => entry.file)).toEqual(["kubelet.conf", "proxy.conf"]);
    expect(Object.keys(worker.cluster).filter((key) => key.endsWith("-key"))).toEqual([]);
  });

  test("converts a supplied key to the format that kube-apiserver reads", () => {
    const key = generateKeyPairSync("ec", { namedCurve: "prime256v1" }).privateKey;
    const pem = key.export({ type: "pkcs8", format: "pem" }).toString();
    const completed = completePki({ "service-account-key": pem }, aNode(), options());
    const file = completed.files.find((candidate) => candidate.path.endsWith("/serviceaccount.key"));
    expect(file?.content).toMatch(/^-----BEGIN EC PRIVATE KEY-----/);
    expect(createPrivateKey(String(file?.content)).equals(key)).toBe(true);
  });

  test("accepts RSA and Ed25519 authorities", () => {
    for (const key of [generateKeyPairSync("rsa", { modulusLength: 2048 }), generateKeyPairSync("ed25519")]) {
      const own = anAuthority(key.privateKey);
      const completed = completePki(own, aNode(), options());
      const certificate = new X509Certificate(completed.pairs.apiserver?.certificate ?? "");
      expect(certificate.verify(key.publicKey)).toBe(true);
    }
  });
});

test("only etcd's certificates are valid for both server and client", () => {
  const both = Object.keys(bootstrap.pairs).filter((name) => {
    const usages = new X509Certificate(bootstrap.pairs[name as keyof typeof bootstrap.pairs]?.certificate ?? "")
      .keyUsage;
    return usages.length > 1;
  });
  expect(both).toEqual(["etcd-server", "etcd-peer"]);
});

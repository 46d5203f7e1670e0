import { createPrivateKey, generateKeyPairSync, X509Certificate } from "node:crypto";
import { describe, expect, test } from "vitest";
import { issueCertificate } from "../../../../src/core/pki/certificate.ts";
import { completePki } from "../../../../src/core/pki/create-missing-certificates.ts";
import { generateKey, privateKeyPem, publicKeyOf } from "../../../../src/core/pki/keys.ts";
import { lifetimes } from "../../../../src/core/pki/lifetimes.ts";
import { altNames, noNames } from "../../../../src/core/pki/name-encoding.ts";
import { chainsTo } from "../../../../src/core/pki/verify.ts";
import { readCertificates } from "../../../../src/core/pki/x509.ts";
import { aNode, anAuthority, cluster, failure, hour, type Leaf, leaf, now, options } from "./support.ts";

describe("supplied certificates", () => {
  test("are used, and the missing ones created", () => {
    const own = leaf({ dns: ["kubernetes"], ip: ["127.0.0.1"] });
    const completed = completePki(
      { ...cluster, "apiserver-crt": own.certificate, "apiserver-key": own.key },
      aNode(),
      options(),
    );
    expect(completed.pairs.apiserver).toEqual(own);
  });

  test("with a short-lived authority: no certificate outlives it", () => {
    const completed = completePki(anAuthority(generateKey(), 30 * 24 * hour), aNode(), options());
    const end = (pem: string | undefined): Date => new X509Certificate(pem ?? "").validToDate;
    expect(end(completed.pairs.apiserver?.certificate)).toEqual(end(completed.cluster["ca-crt"]));
  });

  test.each([
    ["ca", "kubernetes CA key is set without a certificate"],
    ["client-ca", "kubernetes CA client key is set without a certificate"],
    ["front-proxy-ca", "front-proxy CA key is set without a certificate"],
    ["etcd-ca", "etcd CA key is set without a certificate"],
  ] as const)("without the certificate for the key of %s are rejected", (name, text) => {
    const error = failure({ [`${name}-key`]: cluster[`${name}-key`] });
    expect(error).toMatchObject({ kind: "invalid", field: `${name}-key` });
    expect(error.message).toContain(text);
    expect(error.remedy).toContain(`${name}-crt`);
  });

  test.each([
    ["ca", "apiserver", "using an external kubernetes CA without providing the apiserver certificate"],
    ["client-ca", "admin-client", "using an external kubernetes CA client without providing the admin certificate"],
    [
      "front-proxy-ca",
      "front-proxy-client",
      "using an external front-proxy CA without providing the front-proxy-client",
    ],
    ["etcd-ca", "etcd-server", "using an external etcd CA without providing the etcd-server certificate"],
  ] as const)("with an external %s must include those that it issues", (name, first, text) => {
    const { "apiserver-kubelet-client-crt": _crt, "apiserver-kubelet-client-key": _key, ...rest } = cluster;
    const error = failure({ ...(name === "client-ca" ? cluster : rest), [`${name}-key`]: "" });
    expect(error).toMatchObject({ kind: "invalid", field: `${first}-crt` });
    expect(error.message).toContain(text);
  });

  test("of an external etcd CA need no client certificate for k8sd when the server's allows clientAuth", () => {
    const server = leaf({ authority: "etcd-ca", usages: ["server", "client"], ip: ["127.0.0.1"] });
    const supplied = {
      ...cluster,
      "etcd-ca-key": "",
      "etcd-server-crt": server.certificate,
      "etcd-server-key": server.key,
      "etcd-peer-crt": server.certificate,
      "etcd-peer-key": server.key,
    };
    const completed = completePki(supplied, aNode(), options());
    expect(completed.pairs["k8sd-datastore-client"]).toEqual(server);
    const serverOnly = leaf({ authority: "etcd-ca", usages: ["server"], ip: ["127.0.0.1"] });
    const error = failure({
      ...supplied,
      "etcd-server-crt": serverOnly.certificate,
      "etcd-server-key": serverOnly.key,
    });
    expect(error).toMatchObject({ field: "etcd-server-crt", kind: "invalid" });
    expect(error.message).toContain("clientAuth");
  });

  const wrongLeaves: readonly (readonly [string, string, Leaf, string])[] = [
    [
      "apiserver",
      "its names do not include kubernetes",
      { dns: ["other"], ip: ["127.0.0.1"] },
      "not valid for kubernetes",
    ],
    ["apiserver", "its names do not include a loopback address", { dns: ["kubernetes"] }, "not valid for 127.0.0.1"],
    [
      "apiserver",
      "it is valid for clients only",
      { dns: ["kubernetes"], ip: ["127.0.0.1"], usages: ["client"] },
      "serverAuth",
    ],
    ["apiserver", "another authority signed it", { authority: "client-ca" }, "not signed by ca-crt"],
    ["apiserver", "it expired", { at: new Date(now.getTime() - hour / 2), lifetimeMs: hour / 4 }, "expired at"],
    ["apiserver", "it is not valid yet", { at: new Date(now.getTime() + 2 * hour) }, "not valid before"],
    ["kubelet", "it is for another node", { dns: ["n2"] }, "not valid for n1"],
    [
      "kubelet-client",
      "its subject is another node",
      { authority: "client-ca", usages: ["client"], commonName: "system:node:n2", organization: "system:nodes" },
      "subject is not O=system:nodes, CN=system:node:n1",
    ],
    [
      "front-proxy-client",
      "its subject is not front-proxy-client",
      { authority: "front-proxy-ca", usages: ["client"], commonName: "other" },
      "subject is not CN=front-proxy-client",
    ],
    [
      "kube-scheduler-client",
      "it is valid for servers only",
      { authority: "client-ca", usages: ["server"] },
      "clientAuth",
    ],
    ["etcd-peer", "it is not valid for clients", { authority: "etcd-ca", usages: ["server"] }, "clientAuth"],
  ];
  test.each(wrongLeaves)("for %s are rejected when %s", (name, _why, spec, text) => {
    const own = leaf(spec);
    const error = failure({ ...cluster, [`${name}-crt`]: own.certificate, [`${name}-key`]: own.key });
    expect(error).toMatchObject({ kind: "invalid", field: `${name}-crt` });
    expect(error.message).toContain("certificate validation failure: ");
    expect(error.message).toContain(text);
    expect(error.remedy).toBeTruthy();
  });

  test("are rejected without their key, with another key, and when they are not PEM", () => {
    const own = leaf({ dns: ["kubernetes"], ip: ["127.0.0.1"] });
    const other = privateKeyPem(generateKey());
    expect(failure({ ...cluster, "apiserver-crt": own.certificate })).toMatchObject({ field: "apiserver-crt" });
    expect(failure({ ...cluster, "apiserver-key": own.key })).toMatchObject({ field: "apiserver-key" });
    const pair = { ...cluster, "apiserver-crt": own.certificate };
    expect(failure({ ...pair, "apiserver-key": other })).toMatchObject({ field: "apiserver-key" });
    expect(failure({ ...cluster, "ca-key": other })).toMatchObject({ field: "ca-key" });
    expect(failure({ ...pair, "apiserver-key": "no key" })).toMatchObject({ field: "apiserver-key" });
    expect(failure({ "ca-crt": "nonsense" })).toMatchObject({ field: "ca-crt" });
    expect(failure({ "ca-crt": "x".repeat(70_000) }).message).toContain("longer than");
    expect(failure({ "service-account-key": "x" })).toMatchObject({ field: "service-account-key" });
  });

  test("are rejected with keys that Kubernetes components do not support", () => {
    const weak = generateKeyPairSync("rsa", { modulusLength: 1024 }).privateKey;
    const ed25519 = generateKeyPairSync("ed25519").privateKey;
    const encrypted = generateKey().export({ type: "pkcs8", format: "pem", cipher: "aes-256-cbc", passphrase: "x" });
    const of = (pem: string): string => failure({ "service-account-key": pem }).message;
    expect(of(privateKeyPem(weak))).toContain("2048 bits");
    expect(of(privateKeyPem(ed25519))).toContain("Ed25519");
    expect(of(encrypted.toString())).toContain("encrypted");
  });

  test("are rejected when the authority may not sign, or has expired", () => {
    const own = leaf({});
    expect(failure({ "ca-crt": own.certificate, "ca-key": own.key }).message).toContain("may not sign certificates");
    const old = anAuthority(generateKey(), hour);
    const later = { now: new Date(now.getTime() + 2 * hour) };
    expect(failure(old, later)).toMatchObject({ field: "ca-crt" });
    expect(failure(old, later).message).toContain("expired at");
  });

  test("of a joining node must include the authorities", () => {
    expect(failure({}, { createAuthorities: false })).toMatchObject({ kind: "invalid", field: "ca-crt" });
  });

  test("may come from Windows, or without a line break at the end", () => {
    const own = leaf({ dns: ["kubernetes"], ip: ["127.0.0.1"] });
    for (const change of [(pem: string) => pem.replaceAll("\n", "\r\n"), (pem: string) => pem.trimEnd()]) {
      const supplied = Object.fromEntries(
        Object.entries({ ...cluster, "apiserver-crt": own.certificate, "apiserver-key": own.key }).map(([key, pem]) => [
          key,
          change(pem ?? ""),
        ]),
      );
      const { pairs } = completePki(supplied, aNode(), options());
      expect(pairs.apiserver).toEqual({ certificate: change(own.certificate), key: own.key });
      expect(readCertificates(pairs.kubelet?.certificate ?? "", "kubelet")).toHaveLength(1);
    }
  });

  test("may include intermediate certificates", () => {
    const root = anAuthority();
    const key = generateKey();
    const issuer = {
      certificate: new X509Certificate(root["ca-crt"] ?? ""),
      privateKey: createPrivateKey(root["ca-key"] ?? ""),
    };
    const base = { now, lifetimeMs: lifetimes.leaf };
    const middle = issueCertificate(
      { ...base, subject: { commonName: "middle" }, names: noNames, publicKey: publicKeyOf(key), usages: "authority" },
      issuer,
    );
    const own = generateKey();
    const end = issueCertificate(
      {
        ...base,
        subject: { commonName: "x" },
        names: altNames(["kubernetes"], ["127.0.0.1"]),
        publicKey: publicKeyOf(own),
        usages: ["server"],
      },
      { certificate: new X509Certificate(middle), privateKey: key },
    );
    const supplied = { ...root, "apiserver-crt": end + middle, "apiserver-key": privateKeyPem(own) };
    expect(completePki(supplied, aNode(), options()).pairs.apiserver?.certificate).toBe(end + middle);
    expect(failure({ ...supplied, "apiserver-crt": end })).toMatchObject({ field: "apiserver-crt" });
    // The API server also shows the intermediate CA, because clients may know only the root.
    const two = { "ca-crt": middle + root["ca-crt"], "ca-key": privateKeyPem(key) };
    const shown = completePki(two, aNode(), options()).pairs.apiserver?.certificate ?? "";
    const [first, ...others] = readCertificates(shown, "apiserver");
    expect(others.map(({ subject }) => subject)).toEqual(["CN=middle"]);
    expect(chainsTo(first, others, [issuer.certificate], now)).toBe(true);
    const signers = completePki(two, aNode(), { ...options(), signingKeysOnDisk: true }).files.filter(({ path }) =>
      path.endsWith("-signer.crt"),
    );
    expect(signers.map(({ content }) => new X509Certificate(content).subject)).toEqual([
      "CN=middle",
      "CN=kubernetes-ca-client",
    ]);
  });
});

describe("certificates of an external datastore", () => {
  const external = { datastore: "external" } as const;
  const client = leaf({ authority: "etcd-ca", usages: ["client"] });
  const supplied = {
    "datastore-ca-crt": cluster["etcd-ca-crt"],
    "datastore-client-crt": client.certificate,
    "datastore-client-key": client.key,
  };

  test("are used, and none for a managed datastore are created", () => {
    const completed = completePki(supplied, aNode(), options(external));
    const etcd = completed.files
      .map((file) => file.path)
      .filter((path) => path.includes("etcd") || path.includes("datastore"));
    expect(etcd).toEqual(["ca.crt", "client.crt", "client.key"].map((file) => `/etc/kubernetes/pki/etcd/${file}`));
  });

  test("are rejected without their key, and with another key", () => {
    const error = failure({ ...supplied, "datastore-client-key": "" }, external);
    expect(error.message).toContain("external datastore certificate set without a key");
    expect(failure({ ...supplied, "datastore-client-crt": "" }, external)).toMatchObject({
      field: "datastore-client-key",
    });
    const other = privateKeyPem(generateKey());
    expect(failure({ ...supplied, "datastore-client-key": other }, external)).toMatchObject({
      field: "datastore-client-key",
    });
  });
});

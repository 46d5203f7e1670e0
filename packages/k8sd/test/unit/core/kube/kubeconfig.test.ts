import { AppError } from "@k8sd/lib/app-error.ts";
import { expect, test } from "vitest";
import { parse, stringify } from "yaml";
import {
  parseKubeconfig,
  referTo,
  renderCredentials,
  renderKubeconfig,
  replaceAuthority,
  replaceCertificates,
  serverUrl,
} from "../../../../src/core/kube/kubeconfig.ts";

const content = { server: "https://127.0.0.1:6443", certificateAuthority: "CA\n", certificate: "CERT\n", key: "KEY\n" };

test("renderKubeconfig writes one cluster, one user and one context", () => {
  expect(parse(renderKubeconfig(content))).toEqual({
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "k8s", cluster: { "certificate-authority-data": "Q0EK", server: "https://127.0.0.1:6443" } }],
    users: [{ name: "k8s-user", user: { "client-certificate-data": "Q0VSVAo=", "client-key-data": "S0VZCg==" } }],
    contexts: [{ name: "k8s", context: { cluster: "k8s", user: "k8s-user" } }],
    "current-context": "k8s",
    preferences: {},
  });
});

test("parseKubeconfig reads what renderKubeconfig wrote", () => {
  const long = { ...content, certificate: "x".repeat(5000) };
  expect(parseKubeconfig(renderKubeconfig(long))).toEqual(long);
});

test("replaceCertificates keeps everything else that a person added", () => {
  const namespaced = renderKubeconfig(content).replace("user: k8s-user\n", "user: k8s-user\n      namespace: shop\n");
  expect(parse(namespaced).contexts[0].context.namespace).toBe("shop");
  const text = replaceCertificates(namespaced, { certificate: "NEW\n" });
  expect(parseKubeconfig(text)).toEqual({ ...content, certificate: "NEW\n" });
  expect(parse(text).contexts).toEqual(parse(namespaced).contexts);
  const wrapped = renderKubeconfig(content).replace("S0VZCg==", '"S0VZ\\\n          Cg=="');
  expect(parseKubeconfig(replaceCertificates(wrapped, { certificate: "NEW\n", key: "K2\n" }))).toEqual({
    ...content,
    certificate: "NEW\n",
    key: "K2\n",
  });
});

test("referTo moves the certificate and the key to a file, and keeps everything else", () => {
  const { server, certificateAuthority } = content;
  const expected = renderKubeconfig({ server, certificateAuthority, credentials: "pki/a.pem" });
  expect(parse(expected).users).toEqual([
    { name: "k8s-user", user: { "client-certificate": "pki/a.pem", "client-key": "pki/a.pem" } },
  ]);
  expect(referTo("pki/a.pem", renderKubeconfig(content))).toBe(expected);
  const namespaced = renderKubeconfig(content).replace("user: k8s-user\n", "user: k8s-user\n      namespace: shop\n");
  const moved = referTo("pki/a.pem", namespaced);
  expect(parse(moved)).toEqual({ ...parse(expected), contexts: parse(namespaced).contexts });
  expect(referTo("pki/a.pem", moved)).toBe(moved);
  const wrapped = renderKubeconfig(content).replace("S0VZCg==", '"S0VZ\\\n          Cg=="');
  expect(referTo("pki/a.pem", wrapped)).toBe(expected);
});

test("replaceAuthority works with and without a file of credentials", () => {
  const { server, certificateAuthority: _ca, ...pair } = content;
  for (const user of [pair, { credentials: "pki/a.pem" }]) {
    const [before, after] = ["CA\n", "CA2\n"].map((certificateAuthority) =>
      renderKubeconfig({ server, certificateAuthority, ...user }),
    );
    expect(replaceAuthority(before ?? "", "CA2\n")).toBe(after);
  }
});

test("serverUrl puts an IPv6 address in brackets", () => {
  expect(serverUrl("::1", 6443)).toBe("https://[::1]:6443");
  expect(serverUrl("10.0.0.1", 6443)).toBe("https://10.0.0.1:6443");
  expect(serverUrl("api.example.com", 443)).toBe("https://api.example.com:443");
});

test.each([
  ["invalid YAML", "a: [", "not YAML"],
  ["an empty text", "", "current-context is missing"],
  [
    "a context with an unknown user",
    renderKubeconfig(content).replace("name: k8s-user", "name: other"),
    'no entry "k8s-user"',
  ],
  ["a user without a key", renderKubeconfig(content).replace("client-key-data", "token"), "client-key-data is missing"],
  ["an http server", renderKubeconfig({ ...content, server: "http://x" }), "https"],
  ["YAML aliases", "a: &a [1]\nb: [*a, *a]\n", "not YAML"],
])("parseKubeconfig rejects %s", (_what, text, reason) => {
  expect(() => parseKubeconfig(text)).toThrow(AppError);
  expect(() => parseKubeconfig(text)).toThrow(reason);
});

test("renderCredentials separates a certificate without a line break at its end from the key", () => {
  expect(renderCredentials({ certificate: "CERT", key: "KEY\n" })).toBe("CERT\nKEY\n");
  expect(renderCredentials({ certificate: "CERT\n", key: "KEY\n" })).toBe("CERT\nKEY\n");
});

test("k8sd's own entries count after a person made another user the current context", () => {
  const document = parse(renderKubeconfig(content));
  const guest = { name: "guest", user: { "client-certificate-data": btoa("GUEST\n"), "client-key-data": btoa("G\n") } };
  document.users.unshift(guest);
  document.contexts.unshift({ name: "guest", context: { cluster: "k8s", user: "guest" } });
  const text = stringify({ ...document, "current-context": "guest" });
  expect(parseKubeconfig(text)).toEqual(content);
  const renewed = replaceCertificates(text, { certificate: "NEW\n" });
  expect(parseKubeconfig(renewed).certificate).toBe("NEW\n");
  expect(parse(renewed)).toMatchObject({ "current-context": "guest", users: [guest, { name: "k8s-user" }] });
});

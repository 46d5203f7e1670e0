import { once } from "node:events";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from "vitest";
import { makeTestPki } from "../../../../../datastore/test/support/certificates.ts";
import type { OidcSpec } from "../../../../src/core/components/component.ts";
import { applyDefaults } from "../../../../src/core/config/defaults.ts";
import { emptyClusterConfig } from "../../../../src/core/config/types.ts";
import { createNotices } from "../../../../src/core/node/notices.ts";
import { checkOidc, findOidcFault } from "../../../../src/subsystems/auth/check-oidc.ts";
import { type TemporaryNode, temporaryNode } from "../../core/components/support.ts";

const signal = AbortSignal.timeout(120_000);
const stack = new AsyncDisposableStack();
let node: TemporaryNode;
let oidc: OidcSpec;
let origin: string;
let requests = 0;

const writeArgs = (name: string, text: string) => writeFile(join(node.spec().paths.args, name), text);
const faultWith = (keys: Partial<OidcSpec>) => findOidcFault(node.spec({ oidc: { ...oidc, ...keys } }), signal);

beforeAll(async () => {
  node = stack.use(await temporaryNode());
  const { files } = makeTestPki(join(node.base, "pki"));
  const tls = { cert: await readFile(files.cert), key: await readFile(files.key) };
  const server = createServer(tls, ({ url }, response) => {
    requests += 1;
    const isDocument = url === "/o/k8s/.well-known/openid-configuration";
    response.end(isDocument ? JSON.stringify({ issuer: `${origin}/o/k8s/` }) : "<html>Log in</html>");
  });
  await once(stack.use(server).listen(0, "127.0.0.1"), "listening");
  origin = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const keys = { issuer: `${origin}/o/k8s/`, "client-id": "k8s", ca: await readFile(files.ca, "utf8") };
  oidc = applyDefaults({ ...emptyClusterConfig(), oidc: keys }).oidc;
  await mkdir(node.spec().paths.args, { recursive: true });
});
beforeEach(async () => {
  for (const name of ["HTTPS_PROXY", "https_proxy"]) vi.stubEnv(name, "");
  await writeArgs("kube-apiserver", `--authentication-config=${node.spec().paths.authenticationConfig}\n`);
  await writeArgs("kube-apiserver-env", "");
});
afterAll(() => stack.disposeAsync());

describe("findOidcFault", () => {
  test("accepts a provider that names the same issuer", async () => {
    expect(await faultWith({})).toBeUndefined();
  });

  test("names the provider's issuer when only the last slash differs", async () => {
    expect(await faultWith({ issuer: `${origin}/o/k8s` })).toContain(`issuer is "${origin}/o/k8s/"`);
  });

  test("asks for the CA of an untrusted provider", async () => {
    expect(await faultWith({ ca: "" })).toContain("Set oidc.ca");
  });

  test("reports a provider whose certificate is for another name", async () => {
    const { files } = makeTestPki(join(node.base, "other"));
    const tls = { cert: await readFile(files.cert), key: await readFile(files.key) };
    await using server = createServer(tls).listen(0, "127.0.0.2");
    await once(server, "listening");
    const issuer = `https://127.0.0.2:${(server.address() as AddressInfo).port}`;
    expect(await faultWith({ issuer, ca: await readFile(files.ca, "utf8") })).toContain("does not match certificate");
  });

  test("reports a URL that serves a web page", async () => {
    expect(await faultWith({ issuer: origin })).toContain("no discovery document");
  });

  test.each(["--oidc-client-id", "--authentication-config"])("reports the user's own %s", async (flag) => {
    await writeArgs("kube-apiserver", `${flag}=mine\n`);
    expect(await faultWith({})).toContain(`no effect on n1, because kube-apiserver has your own ${flag}.`);
  });

  test("reports an issuer that service accounts have on this node", async () => {
    const lines = [oidc.issuer, "https://kubernetes.default.svc"].map((url) => `--service-account-issuer=${url}\n`);
    await writeArgs("kube-apiserver", lines.join(""));
    expect(await faultWith({})).toContain("your own --service-account-issuer.");
  });

  test("does not judge a provider that kube-apiserver reaches through a proxy", async () => {
    await writeArgs("kube-apiserver-env", "HTTPS_PROXY=http://proxy.example:3128\n");
    expect(await faultWith({ ca: "" })).toBeUndefined();
  });

  test("does not judge a provider on a machine whose service manager sets a proxy", async () => {
    vi.stubEnv("https_proxy", "http://proxy.example:3128");
    expect(await faultWith({ ca: "" })).toBeUndefined();
  });
});

test("checkOidc notes a fault until it is fixed, and then leaves the provider alone", async () => {
  const notices = createNotices();
  let keys = { ...oidc, ca: "" };
  const controller = checkOidc(() => node.spec({ oidc: keys }), notices);
  await controller.reconcile(signal);
  expect(notices.all()).toMatchObject([{ name: "OidcUsable", harmless: true }]);
  keys = oidc;
  await controller.reconcile(signal);
  expect(notices.all()).toEqual([]);
  const before = requests;
  await controller.reconcile(signal);
  expect(requests).toBe(before);
});

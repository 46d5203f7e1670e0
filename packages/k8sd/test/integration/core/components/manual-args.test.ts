import { appendFile, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { ComponentSpec, NodeSpec } from "../../../../src/core/components/component.ts";
import { kubeApiserver } from "../../../../src/core/components/kube-apiserver.ts";
import { kubeControllerManager } from "../../../../src/core/components/kube-controller-manager.ts";
import { kubelet } from "../../../../src/core/components/kubelet.ts";
import { applyDefaults } from "../../../../src/core/config/defaults.ts";
import { createServiceFiles, type ServiceFiles } from "../../../../src/core/host/services/service-files.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";
import { type TemporaryNode, temporaryNode } from "./support.ts";

const {
  config,
  spec: { security },
} = aBootstrapInput({ kubernetes: true });
const { oidc } = applyDefaults({ ...config, oidc: { issuer: "https://id.example", "client-id": "k8s" } });

let node: TemporaryNode;
let spec: NodeSpec;
let files: ServiceFiles;
beforeEach(async () => {
  node = await temporaryNode();
  spec = node.spec({ security, oidc });
  files = createServiceFiles(spec.paths);
});
afterEach(() => node[Symbol.asyncDispose]());

const argumentFile = ({ name }: ComponentSpec): string => join(spec.paths.args, name);

/** @returns the text of all files of the component */
async function apply(component: ComponentSpec, how: "keep" | "replace" = "keep"): Promise<string> {
  const { service } = component.render(spec);
  await files.apply(service, how);
  expect((await files.preview(service, "keep")).paths).toEqual([]);
  const paths = [argumentFile(component), ...service.files.map(({ path }) => path)];
  return (await Promise.all(paths.map((path) => readFile(path, "utf8")))).join("");
}

describe("a line that the user writes into an argument file", () => {
  test.each([
    ["--oidc-issuer-url=https://mine.example", "--authentication-config", kubeApiserver],
    ["--oidc_client_id mine", "--authentication-config", kubeApiserver],
    ["--authentication-token-webhook-config-file=/mine", "cache-ttl", kubeApiserver],
    ["--audit-log-path=/mine", "--audit-log-max", kubeApiserver],
    ["--disable-admission-plugins=DenyServiceExternalIPs", ",DenyServiceExternalIPs", kubeApiserver],
    ["--service-account-issuer=https://id.example\n--service-account-issuer=old", "url: https", kubeApiserver],
    ["--authorization-mode=Node,RBAC", "--authorization-config", kubeApiserver],
    ["--cluster-signing-cert-file=/mine", "--cluster-signing-kubelet", kubeControllerManager],
    ["--system-reserved=memory=1Gi", "kubeReserved", kubelet],
    ["--reserved-memory=0:memory=100Mi", "kubeReserved", kubelet],
  ])("%j withdraws %s until it is removed", async (line, ours, component) => {
    const before = await apply(component);
    expect(before).toContain(ours);
    await appendFile(argumentFile(component), `${line}\n`);
    const edited = await apply(component);
    expect(edited).toContain(`${line}\n`);
    expect(edited).not.toContain(ours);
    const text = await readFile(argumentFile(component), "utf8");
    await writeFile(argumentFile(component), text.replace(`${line}\n`, ""));
    expect(await apply(component)).toBe(before);
  });

  test("counts when a key is switched on later, and keeps a limit that equals k8sd's", async () => {
    spec = node.spec();
    await apply(kubeApiserver);
    await appendFile(argumentFile(kubeApiserver), "--audit-log-path=/mine\n--audit-log-maxage=30\n");
    spec = node.spec({ security });
    await apply(kubeApiserver);
    const lines = (await apply(kubeApiserver)).match(/^--audit-log.*/gm);
    expect(lines).toEqual(["--audit-log-maxage=30", "--audit-log-path=/mine"]);
  });

  test("with another path of the keys for Secrets keeps their reload", async () => {
    spec = node.spec({ encryptsSecrets: true });
    await apply(kubeApiserver);
    const text = await readFile(argumentFile(kubeApiserver), "utf8");
    await writeFile(argumentFile(kubeApiserver), text.replace(spec.paths.encryptionConfig, "/mine"));
    expect((await apply(kubeApiserver)).match(/^--encryption.*/gm)).toEqual([
      '--encryption-provider-config-automatic-reload="true"',
      '--encryption-provider-config="/mine"',
    ]);
  });

  test("does not block other changes when it is invalid", async () => {
    await apply(kubelet);
    await appendFile(argumentFile(kubelet), "--node-labels=kubernetes.io/mine=1\n");
    spec = { ...spec, extraArgs: { kubelet: { "--v": "4" } } };
    const text = await apply(kubelet);
    expect(text).toContain("--node-labels=kubernetes.io/mine=1\n");
    expect(text).toContain('--v="4"');
  });

  test("adds to the cluster's list of the same flag", async () => {
    const flag = "--disable-admission-plugins";
    spec = node.spec({ security, extraArgs: { "kube-apiserver": { [flag]: "DenyServiceExternalIPs" } } });
    await apply(kubeApiserver);
    await appendFile(argumentFile(kubeApiserver), `${flag}=Priority\n`);
    expect((await apply(kubeApiserver)).match(/^--.*-admission-plugins.*/gm)).toEqual([
      `${flag}="DenyServiceExternalIPs"`,
      '--enable-admission-plugins="NodeRestriction"',
      `${flag}=Priority`,
    ]);
  });

  test("counts in an operation only if it stays", async () => {
    await apply(kubeApiserver);
    await appendFile(argumentFile(kubeApiserver), "--audit-log-path=/mine\n--oidc-client-id=mine\n");
    const text = await apply(kubeApiserver, "replace");
    expect(text).toContain("--audit-log-maxsize");
    expect(text).not.toMatch(/--authentication-config|\/mine/);
  });
});

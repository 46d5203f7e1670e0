import { appendFile, chmod, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { SecurityCheckResult } from "@k8sd/api-types";
import { execa } from "execa";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { enabledComponents } from "../../../../src/core/components/all-components.ts";
import { authorizationConfig } from "../../../../src/core/components/authorization.ts";
import type { NodeSpec } from "../../../../src/core/components/component.ts";
import { clusterArguments } from "../../../../src/core/config/arguments.ts";
import { formatArg, listArgs } from "../../../../src/core/host/services/args-file.ts";
import { nextConfig } from "../../../../src/subsystems/configuration/change/next-config.ts";
import { checkNode } from "../../../../src/subsystems/security/check-node.ts";
import { readSettings } from "../../../../src/subsystems/security/read-settings.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";
import { type TemporaryNode, temporaryNode } from "../../core/components/support.ts";

const {
  config: newConfig,
  spec: { security },
} = aBootstrapInput({ kubernetes: true });
const etcd: NodeSpec["datastore"] = {
  engine: "etcd",
  endpoints: ["https://127.0.0.1:2379"],
  clientPort: 2379,
  peerPort: 2380,
  initialCluster: { state: "new", peers: {} },
};

let node: TemporaryNode;
let spec: NodeSpec;
beforeEach(async () => {
  node = await temporaryNode();
});
afterEach(() => node[Symbol.asyncDispose]());

const argumentFile = (name: string): string => join(spec.paths.args, name);

/** Writes the files of a new cluster's node. */
async function install(over: Partial<NodeSpec> = {}): Promise<void> {
  spec = node.spec({ security, ...over });
  await mkdir(spec.paths.confD, { recursive: true });
  const services = enabledComponents(spec).map((component) => component.render(spec).service);
  for (const { name, args } of services) {
    const lines = Object.entries(args).map(([flag, value]) => `${formatArg(flag, value)}\n`);
    await writeFile(argumentFile(name), lines.join(""), { mode: 0o600 });
  }
  for (const { path, content, mode } of [...services.flatMap(({ files }) => files), authorizationConfig(spec, [])]) {
    if (path.startsWith(spec.paths.confD)) await writeFile(path, content, { mode });
  }
}

/** Checks components that were started from their present files. */
async function check(options: { own?: NodeSpec["extraArgs"]; env?: string[]; down?: string } = {}) {
  const components = enabledComponents(spec).map(async ({ name }) => {
    const argv = listArgs(await readFile(argumentFile(name), "utf8")).map(({ key: flag, value }) =>
      value === undefined ? flag : `${flag}=${value}`,
    );
    const settings = name === options.down ? undefined : await readSettings(name, argv, options.env ?? []);
    return { name, settings, unitFile: undefined, newerFiles: [] };
  });
  const { checks } = await checkNode(spec, options.own ?? {}, await Promise.all(components));
  const failed = checks.filter(({ status }) => status === "fail");
  const fixes = (some: readonly SecurityCheckResult[]) => Object.fromEntries(some.map(({ id, fix }) => [id, fix]));
  return {
    ids: checks.map(({ id }) => id),
    statuses: Object.fromEntries(checks.map(({ id, status }) => [id, status])),
    fixes: fixes(failed),
    // The test's files belong to the user who runs it.
    scored: fixes(failed.filter(({ scored, fix }) => scored && !fix[0]?.includes("chown"))),
  };
}

const run = (commands: readonly string[] = []) => execa("sh", ["-ec", commands.join("\n").replaceAll("sudo ", "")]);
const cis = { security: { ...security, profile: "cis" } };

async function userFile(name: string, content: string): Promise<string> {
  await writeFile(join(node.base, name), content, { mode: 0o600 });
  return join(node.base, name);
}

describe("k8sd's own settings", () => {
  test("a control plane gets each check of sections 1 to 4 once, and a worker those of section 4", async () => {
    const sizes = {
      "1.1": 21,
      "1.2": 30,
      "1.3": 7,
      "1.4": 2,
      "2": 7,
      "3.1": 3,
      "3.2": 2,
      "4.1": 10,
      "4.2": 14,
      "4.3": 1,
    };
    const all = Object.entries(sizes)
      .sort()
      .flatMap(([section, length]) => Array.from({ length }, (_, index) => `${section}.${index + 1}`));
    await install();
    expect((await check()).ids).toEqual(all);
    await install({ role: "worker" });
    expect((await check()).ids).toEqual(all.filter((id) => id.startsWith("4.")));
  });

  test("the profile fixes all scored checks that a new cluster fails", async () => {
    await install();
    const fix = ["sudo k8s set security.profile=cis"];
    expect((await check()).scored).toEqual({ "1.2.19": fix, "1.2.30": fix, "1.3.7": fix, "1.4.2": fix });
    for (const over of [cis, { ...cis, datastore: etcd }]) {
      await install(over);
      expect((await check()).scored).toEqual({});
    }
  });

  test("an older cluster is told the keys", async () => {
    await install({ security: node.spec().security });
    expect((await check()).fixes).toMatchObject({
      "1.2.3": ["sudo k8s set security.deny-external-ips=true"],
      "1.2.17": ["sudo k8s set security.audit-log=true"],
      "4.2.13": ["sudo k8s set security.limit-pod-pids=true"],
    });
    await install({ security: { ...node.spec().security, profile: "cis" } });
    expect((await check()).scored).toEqual({});
  });

  test("a component without a process passes nothing", async () => {
    await install(cis);
    const { scored } = await check({ down: "kube-scheduler" });
    expect(Object.keys(scored)).toEqual(["1.1.5", "1.1.6", "1.1.15", "1.1.16", "1.4.1", "1.4.2"]);
  });

  test("an external etcd is skipped, and the connection to it is checked", async () => {
    const endpoints = ["http://10.0.0.9:2379"];
    await install({ ...cis, datastore: { engine: "external", endpoints, ca: false, clientCertificate: false } });
    const { statuses, scored } = await check();
    expect(statuses["2.1"]).toBe("skipped");
    expect(Object.keys(scored)).toEqual(["1.2.23", "1.2.26"]);
  });
});

describe("a fix", () => {
  test("changes the cluster's arguments when they are the cause", async () => {
    const apiServer = {
      "--authorization-mode": "AlwaysAllow",
      "--disable-admission-plugins": "ServiceAccount,LimitRanger",
      "--enable-admission-plugins": "PodNodeSelector",
      "--profiling": null,
    };
    await install({ extraArgs: { "kube-apiserver": apiServer, "kube-scheduler": { "--bind-address": "0.0.0.0" } } });
    expect((await check()).scored).toMatchObject({
      "1.2.6": ["sudo k8s set args.kube-apiserver-=--authorization-mode"],
      "1.2.12": ["sudo k8s set args.kube-apiserver+=--disable-admission-plugins-=ServiceAccount"],
      "1.2.14": ["sudo k8s set args.kube-apiserver+=--enable-admission-plugins+=NodeRestriction"],
      "1.2.15": ["sudo k8s set args.kube-apiserver-=--profiling"],
      "1.4.2": ["sudo k8s set security.profile=cis args.kube-scheduler-=--bind-address"],
    });
  });

  test("adds the authorizers that the bootstrap left out", async () => {
    await install({ authorizationMode: "AlwaysAllow" });
    expect((await check()).scored["1.2.8"]).toEqual([
      "sudo k8s set args.kube-apiserver+=--authorization-mode=Node,RBAC",
    ]);
  });

  test("edits the node's files for its own arguments and for changes by hand", async () => {
    const own = { "kube-controller-manager": { "--profiling": "true", "--root-ca-file": null } };
    await install({ ...cis, datastore: etcd, extraArgs: own });
    await appendFile(argumentFile("kube-apiserver"), "--token-auth-file /etc/tokens.csv\n");
    await appendFile(argumentFile("kubelet"), "--v=2 --anonymous_auth\n--max-pods=50\n");
    await run([`sed -i /--client-cert-auth/d ${argumentFile("etcd")}`]);
    await chmod(spec.paths.kubeletConfig, 0o644);
    const { scored } = await check({ own });
    expect(Object.keys(scored).sort()).toEqual(["1.2.2", "1.3.2", "1.3.5", "2.2", "4.1.9", "4.2.1"]);
    await run(Object.values(scored).flat());
    expect((await check({ own })).scored).toEqual({});
    expect(await readFile(argumentFile("kubelet"), "utf8")).toMatch(/^--v=2 \n--max-pods=50$/m);
  });

  test("never enables EventRateLimit without its limits", async () => {
    await install();
    expect((await check()).fixes["1.2.9"]?.join()).toMatch(
      /plugins\+=EventRateLimit .*--admission-control-config-file=\S+event-rate-limit.yaml$/,
    );
    await install({ extraArgs: { "kube-apiserver": { "--admission-control-config-file": "/etc/mine.yaml" } } });
    expect((await check()).fixes["1.2.9"]?.[0]).toMatch(/^sudoedit \/etc\/mine.yaml/);
  });
});

describe.each(["listed", "reverse"])("the fixes for admission plugins, in %s order,", (order) => {
  const ids = ["1.2.9", "1.2.10", "1.2.11", "1.2.12", "1.2.13", "1.2.14"];
  const lists = `--enable-admission-plugins="AlwaysAdmit,PodNodeSelector" --disable-admission-plugins=ServiceAccount,NamespaceLifecycle`;

  async function commands(): Promise<readonly string[]> {
    const { fixes } = await check();
    expect(Object.keys(fixes)).toEqual(expect.arrayContaining(ids));
    return (order === "listed" ? ids : ids.toReversed()).flatMap((id) => fixes[id] ?? []);
  }

  async function expectFixed(): Promise<void> {
    const { statuses } = await check();
    expect(ids.filter((id) => statuses[id] !== "pass")).toEqual([]);
    expect(await readFile(argumentFile("kube-apiserver"), "utf8")).toMatch(/plugins="PodNodeSelector[,"]/);
  }

  test("add up in the cluster's configuration", async () => {
    let config = newConfig;
    const set = async (text: string): Promise<void> => {
      const edits = [{ component: "kube-apiserver", action: "add", arguments: text }] as const;
      config = nextConfig(config, { change: config, edits }).config;
      await install({ extraArgs: { "kube-apiserver": clusterArguments(config)["kube-apiserver"] ?? {} } });
    };
    await set(lists);
    for (const command of await commands()) await set(command.replaceAll(/^sudo k8s set |args\.[\w-]+\+=/g, ""));
    await expectFixed();
  });

  test("add up in the argument file", async () => {
    await install();
    const limits = `--admission-control-config-file=${join(spec.paths.configurations, "event-rate-limit.yaml")}`;
    await appendFile(argumentFile("kube-apiserver"), `${lists.replace(" ", "\n")}\n${limits}\n`);
    await run([`sed -i /NodeRestriction/d ${argumentFile("kube-apiserver")}`]);
    await run(await commands());
    await expectFixed();
  });
});

describe("configuration files", () => {
  test("kubelet's drop-in files override its configuration, and its flags override both", async () => {
    await mkdir(join(node.base, "drop-ins"));
    const content = "authentication: { anonymous: { enabled: yes } }\nauthorization: { mode: AlwaysAllow }\n";
    await userFile("drop-ins/10-mine.conf", `${content}featureGates: { RotateKubeletServerCertificate: false }\n`);
    const kubelet = { "--config-dir": join(node.base, "drop-ins"), "--authorization-mode": "Webhook" };
    await install({ role: "worker", extraArgs: { kubelet: { ...kubelet, "--feature-gates": "Other=true" } } });
    const { scored, statuses } = await check();
    expect(scored).toEqual({ "4.2.1": ["sudo k8s set args.kubelet+=--anonymous-auth=false   # on a control plane"] });
    expect(statuses["4.2.11"]).toBe("fail");
  });

  test("kubelet without a file has insecure defaults", async () => {
    await install({ role: "worker", extraArgs: { kubelet: { "--config": null } } });
    expect(Object.keys((await check()).scored)).toEqual(["4.2.1", "4.2.2", "4.2.3"]);
  });

  test("files that replace the flags of kube-proxy and etcd decide", async () => {
    const proxy = await userFile("proxy.yaml", "metricsBindAddress: 0.0.0.0:10249\n");
    const member = await userFile("etcd.yaml", "client-transport-security: { client-cert-auth: true }\n");
    const extraArgs = { "kube-proxy": { "--config": proxy }, etcd: { "--config-file": member } };
    await install({ ...cis, datastore: etcd, extraArgs });
    const { scored } = await check();
    expect(Object.keys(scored)).toEqual(["2.1", "2.4", "2.5", "4.3.1"]);
    expect(scored["4.3.1"]?.[0]).toContain(`sudoedit ${proxy}`);
  });

  test("etcd's variables count", async () => {
    await install({ ...cis, datastore: etcd, extraArgs: { etcd: { "--auto-tls": null } } });
    expect(Object.keys((await check({ env: ["ETCD_AUTO_TLS=true"] })).scored)).toEqual(["2.3"]);
  });

  test.each([
    ["[{ secretbox: { keys: [{ secret: c2VjcmV0 }] } }, { identity: {} }]", "pass", "pass"],
    ["[{ aesgcm: { keys: [{ secret: c2VjcmV0 }] } }]", "pass", "fail"],
    ["[{ identity: {} }, { secretbox: { keys: [{ secret: c2VjcmV0 }] } }]", "fail", "fail"],
    ["[{ secretbox: c2VjcmV0", "fail", "fail"],
  ])("only the first provider of %s encrypts", async (providers, encrypted, recommended) => {
    const file = await userFile("keys.yaml", `resources:\n- resources: [secrets]\n  providers: ${providers}\n`);
    await install({ extraArgs: { "kube-apiserver": { "--encryption-provider-config": file } } });
    expect((await check()).statuses).toMatchObject({ "1.2.27": encrypted, "1.2.28": recommended });
  });
});

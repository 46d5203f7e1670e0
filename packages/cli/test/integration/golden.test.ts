import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { routesOf } from "../support/answers.ts";
import { createFakeDaemon, type FakeDaemon, type Routes, sendError } from "../support/fake-daemon.ts";
import { runInProcess } from "../support/in-process.ts";

/** Commands with their outputs in test/golden. `vitest -u` writes them again after an intended change. */
const commands: Readonly<Record<string, readonly string[]>> = {
  status: ["status"],
  "status-nodes": ["status", "--nodes"],
  "local-node-status": ["local-node-status"],
  "remove-node": ["remove-node", "w1"],
  leave: ["leave"],
  tokens: ["tokens"],
  "users-list": ["users", "list"],
  mesh: ["mesh"],
  recover: ["recover", "--yes"],
  "datastore-status": ["datastore", "status"],
  "datastore-migrate": ["datastore", "migrate", "--to", "etcd"],
  "certs-rotate": ["certs", "rotate"],
  "certs-rotation": ["certs", "rotation"],
  "datastore-rotate-key": ["datastore", "rotate-key"],
  "secrets-status": ["secrets", "status"],
  "secrets-enable": ["secrets", "enable"],
  "secrets-rotate": ["secrets", "rotate"],
  "snapshot-save": ["snapshot", "save"],
  "snapshot-list": ["snapshot", "list"],
  "snapshot-fetch": ["snapshot", "fetch", "cluster-20260821.k8s-snapshot"],
  "snapshot-restore": ["snapshot", "restore", "/backups/a", "--key-file", "-", "--yes"],
  "snapshot-store": ["snapshot", "store"],
  "snapshot-schedule": ["snapshot", "schedule"],
  "set-address": ["set-address", "10.0.1.1"],
  enable: ["enable", "network", "dns"],
  disable: ["disable", "gateway"],
  set: ["set", "dns.cluster-domain=a.example", "annotations=team=storage"],
  get: ["get"],
  "get-section": ["get", "dns"],
  "get-list": ["get", "dns.upstream-nameservers"],
  "get-text": ["get", "dns.cluster-domain"],
  "upgrade-plan": ["upgrade", "plan"],
  "upgrade-status": ["upgrade", "status"],
  "upgrade-pause": ["upgrade", "pause"],
  "upgrade-resume": ["upgrade", "resume"],
  "upgrade-abort": ["upgrade", "abort"],
  "images-import": ["images", "import", "/media/shop.tar"],
  "images-list": ["images", "list"],
  operations: ["operations"],
  "security-check": ["security", "check"],
  audit: ["audit"],
  "agent-api-status": ["agent-api", "status"],
};
/** Commands without `--output-format`. */
const withoutFormats: Readonly<Record<string, readonly string[]>> = {
  "agent-api-enable": ["agent-api", "enable"],
  "agent-api-disable": ["agent-api", "disable"],
  "agent-api-revoke": ["agent-api", "revoke"],
  "agent-api-credentials": ["agent-api", "credentials", "ann", "--read-only"],
  config: ["config", "--server", "10.0.0.1"],
  "config-user": ["config", "--user", "ann", "--group", "dev", "--group", "ops", "--expires-in", "30d"],
  "config-group-without-user": ["config", "--group", "dev"],
  "config-expiry-without-user": ["config", "--expires-in", "1h"],
  "config-oidc": ["config", "--oidc"],
  "users-revoke": ["users", "revoke", "ann"],
  "upgrade-apply": ["upgrade", "apply"],
  "images-remove": ["images", "remove", "shop.tar"],
  "certs-status": ["certs-status"],
  "certs-csr": ["certs", "csr", "kubelet"],
  "refresh-certs": ["refresh-certs", "--expires-in", "1y"],
  "get-join-token": ["get-join-token", "n2"],
  "add-node": ["add-node"],
  "add-node-short": ["add-node", "--format", "short"],
  "add-node-token-check": ["add-node", "--format", "token-check"],
  "add-node-yaml": ["add-node", "--format", "yaml"],
  "add-node-revoke": ["add-node", "--revoke"],
  "revoke-token": ["revoke-token", "op-1"],
  "operations-cancel": ["operations", "cancel", "op-1"],
  "x-capi-set-auth-token": ["x-capi", "set-auth-token", "t0ken"],
  "x-wait-for-dns": ["x-wait-for", "dns"],
  "x-wait-for-network": ["x-wait-for", "network"],
  "unknown-command": ["x-future", "--fast"],
};
const formats = ["plain", "json", "yaml"] as const;

let daemon: FakeDaemon;
let empty: FakeDaemon;
beforeAll(async () => {
  daemon = await createFakeDaemon(routesOf());
  const refuse: Routes[string] = (_request, answer) => sendError(answer, 503, "Database is not yet initialized");
  empty = await createFakeDaemon({ ...routesOf(), "GET /1.0/k8sd/node": refuse, "GET /1.0/k8sd/status": refuse });
});
afterAll(() => Promise.all([daemon, empty].map((each) => each.close())));

/** Everything that a script can see of a command. */
async function outputOf({ stateDir }: FakeDaemon, args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runInProcess([...args, "--state-dir", stateDir]);
  const errors = stderr === "" ? "" : `\n--- stderr\n${stderr}`;
  return `$ k8s ${args.join(" ")}\n${stdout}${errors}\n--- exit code ${code}\n`.replaceAll(stateDir, "STATE");
}

async function inAllFormats(on: FakeDaemon, args: readonly string[]): Promise<string> {
  const outputs: string[] = [];
  for (const format of formats) outputs.push(await outputOf(on, [...args, "--output-format", format]));
  return outputs.join("\n");
}

const golden = (name: string) => `../golden/${name}.txt`;

describe("output, errors and exit code stay as they are", () => {
  test.each(Object.entries(commands))("%s", async (name, args) => {
    await expect(await inAllFormats(daemon, args)).toMatchFileSnapshot(golden(name));
  });

  test.each(Object.entries(withoutFormats))("%s", async (name, args) => {
    await expect(await outputOf(daemon, args)).toMatchFileSnapshot(golden(name));
  });

  test("covers every command with --output-format", async () => {
    const { stateDir } = daemon;
    await runInProcess(["generate-docs", "--output-dir", stateDir]);
    const pages = await readdir(join(stateDir, "commands"));
    const texts = await Promise.all(pages.map((page) => readFile(join(stateDir, "commands", page), "utf8")));
    const named = texts.flatMap((text) => (text.includes("--output-format") ? [/^## k8s (.*)$/m.exec(text)?.[1]] : []));
    const covered = [...Object.values(commands), ["bootstrap"], ["join-cluster"]].map((args) => args.join(" "));
    expect(named.length).toBeGreaterThan(20);
    expect(named.filter((name = "") => !covered.some((args) => `${args} `.startsWith(`${name} `)))).toEqual([]);
  });

  test("bootstrap, join-cluster and a command without a cluster", async () => {
    await expect(await inAllFormats(empty, ["bootstrap"])).toMatchFileSnapshot(golden("bootstrap"));
    await expect(await inAllFormats(empty, ["join-cluster", "TOKEN"])).toMatchFileSnapshot(golden("join-cluster"));
    await expect(await outputOf(empty, ["status"])).toMatchFileSnapshot(golden("status-without-cluster"));
  });
});

import { mkdtempDisposable, readdir, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Host } from "../../../../src/core/host/host.ts";
import { silentLog } from "../../../../src/core/host/log.ts";
import {
  configureFirewalld,
  removeFirewalldPolicies,
} from "../../../../src/subsystems/network/firewall/configure-firewalld.ts";
import { aNode, paths } from "../../../unit/core/components/support.ts";

const zones = (interfaces: string, ports = "") => `public (active)\n  interfaces: ${interfaces}\n  ports: ${ports}\n`;

test.each([
  ["is reloaded once", {}, 1],
  ["is reloaded although its default zone has an interface", { "--list-all-zones": zones("eth0") }, 1],
  ["is not reloaded with an unsaved port", { "--list-all-zones": zones("", "4000/tcp") }, 0],
  [
    "is not reloaded with an unsaved entry of a block list",
    { "--get-ipsets": "banned", "--permanent --get-ipsets": "banned", "--ipset=banned --get-entries": "192.0.2.7" },
    0,
  ],
  ["is not reloaded when it trusts the Pods already", { "--zone=trusted --list-all": "  sources: 10.1.0.0/16\n" }, 0],
])("firewalld gets the policies, and %s", async (_, changes, reloads) => {
  await using directory = await mkdtempDisposable(join(tmpdir(), "k8sd-firewalld-"));
  const answers: Readonly<Record<string, string>> = {
    "--get-default-zone": "public",
    "--list-all-zones": zones(""),
    "--permanent --list-all-zones": zones(""),
    ...changes,
  };
  const commands: string[] = [];
  const run: Host["run"] = async ([, ...argv]) => {
    commands.push(argv.join(" "));
    return { exitCode: 0, stdout: answers[argv.join(" ")] ?? "", stderr: "" };
  };
  const host = { run, paths: { ...paths, firewalldPolicies: directory.path } };
  const { reconcile } = configureFirewalld(() => aNode(), host, silentLog);
  await reconcile(AbortSignal.timeout(30_000));
  await reconcile(AbortSignal.timeout(30_000));
  expect(await readdir(directory.path)).toEqual(["k8sd-forward.xml", "k8sd-input.xml"]);
  expect(commands.filter((command) => command === "--reload")).toHaveLength(reloads);
});

test("a firewalld that cannot reload does not keep the node from leaving", async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), "k8sd-firewalld-"));
  await writeFile(join(directory.path, "k8sd-input.xml"), "<policy/>");
  const run: Host["run"] = async ([, option]) => {
    if (option === "--reload") throw new Error("INVALID_ZONE");
    return { exitCode: 0, stdout: option === "--get-policies" ? "k8sd-input" : "", stderr: "" };
  };
  const host = { run, paths: { ...paths, firewalldPolicies: directory.path } };
  await removeFirewalldPolicies(host, AbortSignal.timeout(30_000));
  expect(await readdir(directory.path)).toEqual([]);
});

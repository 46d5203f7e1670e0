import { mkdir, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { expect, test } from "vitest";
import { readPodNameServers } from "../../../../../src/subsystems/network/probe/name-servers.ts";
import { temporaryNode } from "../../../core/components/support.ts";

test("name servers of the machine are checked unless the user chose another file for Pods", async () => {
  await using node = await temporaryNode();
  const { resolvConf } = node.spec().paths;
  await mkdir(dirname(resolvConf), { recursive: true });
  await writeFile(resolvConf, "nameserver 192.0.2.53\n");
  const machine = async (kubelet: Record<string, string | null>) =>
    (await readPodNameServers(node.spec({ extraArgs: { kubelet } }))).machine;
  expect(await machine({})).toEqual(["192.0.2.53"]);
  expect(await machine({ "--resolv-conf": "/etc/pods.conf" })).toEqual([]);
  expect(await machine({ "--resolv-conf": null })).toEqual([]);
});

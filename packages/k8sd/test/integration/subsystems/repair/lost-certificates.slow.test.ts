import { readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { bootstrap, createNode, joinCluster, membersOf, token } from "../membership/join/nodes.ts";

test("a control plane and a worker that lose all of /etc/kubernetes get every file back, with the same CA", async () => {
  await using founder = await createNode("cp");
  await using worker = await createNode("w");
  await bootstrap(founder);
  expect((await joinCluster(worker, await token(founder, { name: "w", worker: true }))).json.error).toBe("");
  for (const node of [founder, worker]) {
    const { kubernetes, pki } = node.paths;
    const files = async () => (await readdir(kubernetes, { recursive: true })).filter((name) => /\.\w+$/.test(name));
    const [before, ca] = await Promise.all([files(), readFile(join(pki, "ca.crt"), "utf8")]);
    await expect.poll(() => readdir(node.paths.spare)).toContain(node === worker ? "client-ca.crt" : "seal.key");
    await node.stop();
    await rm(kubernetes, { recursive: true });
    await node.start();
    await expect.poll(async () => (await files()).toSorted()).toEqual(before.toSorted());
    expect(await readFile(join(pki, "ca.crt"), "utf8")).toBe(ca);
    await expect.poll(() => membersOf(founder)).toEqual({ cp: "active", w: "active" });
  }
});

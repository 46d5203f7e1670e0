import { mkdtempDisposable, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { expect, test } from "vitest";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { pythonTools } from "../../tools/python.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

test.skipIf(reason !== undefined)("the charm makes a cluster of three control planes and three workers", async () => {
  const python = join(await pythonTools("charm"), "python");
  const staged = await stagedForTests();
  await using network = await createNodeNetwork(staged);
  await using links = await mkdtempDisposable(join(tmpdir(), "charm-"));
  await using stack = new AsyncDisposableStack();
  const create = async (unit: string): Promise<string> => {
    const host = stack.use(await createNode({ staged, network, flags: ["--agent-only"] }));
    // The path of a socket has at most 107 characters.
    const root = join(links.path, unit.replace("/", "-"));
    await symlink(host.root, root);
    return `${unit}=${root},${host.address}`;
  };
  const nodes = await Promise.all(["k8s/0", "k8s/1", "k8s/2", "workers/0", "workers/1", "workers/2"].map(create));
  const { all, exitCode } = await execa(python, ["-m", "pytest", "-q", "-x", "--tb=short", "-p", "no:cacheprovider"], {
    cwd: join(import.meta.dirname, "../../../charm"),
    env: { K8SD_NODES: nodes.join(" "), PYTHONDONTWRITEBYTECODE: "1" },
    all: true,
    reject: false,
  });
  expect(exitCode, all).toBe(0);
  expect(all).toMatch(/\d+ passed/);
  expect(all).not.toMatch(/\d+ skipped/);
});

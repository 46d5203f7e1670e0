import { spawnSync } from "node:child_process";
import { mkdtempDisposable, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { expect, test } from "vitest";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";

/** A Python with the packages of charm/pyproject.toml. */
const python = process.env.K8SD_PYTHON ?? "python3";
const isMissing = spawnSync(python, ["-c", "import pytest, scenario"]).status !== 0;
const reason = hostsUnavailable() ?? (isMissing ? `${python} lacks ops[testing] and pytest` : undefined);
if (reason !== undefined) console.log(`skipped: ${reason}`);

test.skipIf(reason !== undefined)("the charm makes a cluster of three control planes and three workers", async () => {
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
});

import { mkdir, symlink } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { expect, test } from "vitest";
import { pythonTools } from "../../../../test/tools/python.ts";
import { createNode, freePort } from "./subsystems/membership/join/nodes.ts";

test("the charm joins workers by relations alone, and removes them", async () => {
  const python = join(await pythonTools("charm"), "python");
  await using stack = new AsyncDisposableStack();
  const create = async (unit: string): Promise<string> => {
    const { address, paths } = stack.use(await createNode(unit.replace("/", "-")));
    await mkdir(join(paths.root, "var/snap/k8s"), { recursive: true });
    await symlink(paths.snapCommon, join(paths.root, "var/snap/k8s/common"));
    return `${unit}=${paths.root},${address}`;
  };
  const machines = await Promise.all(["k8s/0", "workers/0", "workers/1"].map(create));
  const { all, exitCode } = await execa(python, ["-m", "pytest", "-q", "-x", "--tb=short", "-p", "no:cacheprovider"], {
    cwd: join(import.meta.dirname, "../../../../charm"),
    env: {
      K8SD_NODES: machines.join(" "),
      K8SD_BOOTSTRAP: `etcd-port: ${await freePort()}\n`,
      PYTHONDONTWRITEBYTECODE: "1",
    },
    all: true,
    reject: false,
  });
  expect(exitCode, all).toBe(0);
  expect(all).toMatch(/\d+ passed/);
  expect(all).not.toMatch(/\d+ skipped/);
});

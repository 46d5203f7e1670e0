import { mkdir, mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { expect, test } from "vitest";
import { commandsOf } from "../../../../../../../test/scenarios/commands-of.ts";
import { testBundle } from "../../../../../../cli/test/support/run-cli.ts";
import { createNode, freePort, membersOf, type TestNode } from "./nodes.ts";

/** Nodes of one machine need these flags. Another control plane would need etcd. */
const command = (node: TestNode, files: string, port: number) => `#!/bin/sh
case $1 in
  bootstrap) set -- "$@" --name ${node.name} --address ${node.address} --file ${files}/cluster.yaml ;;
  join) set -- "$@" --worker --name ${node.name} --address ${node.address} --file ${files}/node.yaml ;;
  add-node) set -- "$@" --port ${port} ;;
esac
exec ${process.execPath} ${testBundle} "$@" --state-dir ${node.paths.state}
`;

test("the machines of the manual for users of MicroK8s become a cluster, line by line", async () => {
  await using files = await mkdtempDisposable(join(tmpdir(), "microk8s-"));
  await using stack = new AsyncDisposableStack();
  await writeFile(join(files.path, "node.yaml"), "disable-system-tuning: true\n");
  await writeFile(join(files.path, "cluster.yaml"), `disable-system-tuning: true\netcd-port: ${await freePort()}\n`);
  const port = await freePort();
  const nodes = new Map<string, TestNode>();
  for (const name of ["node-1", "node-2", "node-3"]) {
    const node = stack.use(await createNode(name));
    nodes.set(name, node);
    await mkdir(join(files.path, name));
    await writeFile(join(files.path, name, "k8s"), command(node, files.path, port), { mode: 0o755 });
  }

  let connection = "";
  for (const line of await commandsOf("microk8s.md", "Three machines")) {
    const [, name, script = ""] = /^(node-\d)\$ (k8s (?:bootstrap|status|add-node|join)\b.*)$/.exec(line) ?? [];
    if (name === undefined) continue;
    const env = { PATH: `${join(files.path, name)}:${process.env.PATH}` };
    const { stdout } = await execa("sh", ["-ec", script.replace(/10\.0\.0\.1:25000\/\S+/, connection)], { env });
    connection = /^k8s join (\S+)$/m.exec(stdout)?.[1] ?? connection;
  }
  const founder = nodes.get("node-1");
  expect(founder && (await membersOf(founder))).toEqual({ "node-1": "active", "node-2": "active", "node-3": "active" });
});

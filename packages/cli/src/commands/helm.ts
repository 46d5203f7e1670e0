import { second } from "@k8sd/lib/duration.ts";
import type { Command } from "commander";
import { openSession } from "../session/daemon-session.ts";
import { CliError } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { passthroughCommand } from "../terminal/usage.ts";

const install = "Install it with 'sudo snap install helm --classic' or from https://helm.sh/docs/intro/install/.";

export function helmCommand(deps: CliDeps): Command {
  const command = passthroughCommand("helm", "Run the machine's helm against this cluster", deps);
  return command.action(async (args: readonly string[]) => {
    const isRoot = deps.uid() === 0;
    if (!isRoot) (await import("../session/own-kubeconfig.ts")).requireOwnKubeconfig(deps, args);
    const env = isRoot ? { KUBECONFIG: await rootKubeconfig(command, deps) } : {};
    const { findProgram } = await import("../terminal/exec-program.ts");
    const file = findProgram(deps, "helm");
    if (file === undefined) throw new CliError(`Error: helm binary not found. ${install}\n`);
    const { bypassProxy } = await import("../session/bypass-proxy.ts");
    deps.exec(file, [file, ...args], { ...deps.env, ...env, ...bypassProxy(deps) });
  });
}

async function rootKubeconfig(command: Command, deps: CliDeps): Promise<string> {
  const { node } = await openSession(command, deps, { timeout: 30 * second });
  if (node.status["cluster-role"] === "worker") {
    throw new CliError("Error: k8s helm commands are not allowed on worker nodes.\n");
  }
  const { join } = await import("node:path");
  return deps.env.KUBECONFIG ?? join(deps.root, "etc/kubernetes/admin.conf");
}

import type { Command } from "commander";
import { CliError } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { passthroughCommand } from "../terminal/usage.ts";

export function kubectlCommand(deps: CliDeps): Command {
  return passthroughCommand("kubectl", "Integrated Kubernetes kubectl client", deps).action(
    async (args: readonly string[]) => {
      const isRoot = deps.uid() === 0;
      if (!isRoot) (await import("../session/own-kubeconfig.ts")).requireOwnKubeconfig(deps, args);
      const env = isRoot ? { KUBECONFIG: deps.env.KUBECONFIG ?? (await nodeKubeconfig(deps)) } : {};
      const { execProgram } = await import("../terminal/exec-program.ts");
      const { bypassProxy } = await import("../session/bypass-proxy.ts");
      execProgram(deps, "kubectl", args, { ...env, ...bypassProxy(deps), EDITOR: deps.env.EDITOR ?? "nano" });
    },
  );
}

async function nodeKubeconfig({ root }: CliDeps): Promise<string> {
  const { existsSync } = await import("node:fs");
  const { join } = await import("node:path");
  const candidates = ["admin.conf", "kubelet.conf"].map((name) => join(root, "etc/kubernetes", name));
  const found = candidates.find((path) => existsSync(path));
  if (found !== undefined) return found;
  throw new CliError(`Error: ${candidates.join(" and ")} do not exist; please set KUBECONFIG.\n`);
}

import type { Command } from "commander";
import { requireRoot } from "../session/daemon-session.ts";
import { CliError } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { passthroughCommand } from "../terminal/usage.ts";

export function kubectlCommand(deps: CliDeps): Command {
  return passthroughCommand("kubectl", "Integrated Kubernetes kubectl client", deps).action(
    async (args: readonly string[]) => {
      requireRoot(deps);
      const { existsSync } = await import("node:fs");
      const { join } = await import("node:path");
      const candidates = ["admin.conf", "kubelet.conf"].map((name) => join(deps.root, "etc/kubernetes", name));
      const kubeconfig = deps.env.KUBECONFIG ?? candidates.find((path) => existsSync(path));
      if (kubeconfig === undefined) {
        throw new CliError(`Error: ${candidates.join(" and ")} do not exist; please set KUBECONFIG.\n`);
      }
      const { execProgram } = await import("../terminal/exec-program.ts");
      execProgram(deps, "kubectl", args, { KUBECONFIG: kubeconfig, EDITOR: deps.env.EDITOR ?? "nano" });
    },
  );
}

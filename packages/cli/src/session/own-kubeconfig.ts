import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { CliError } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { needsRoot } from "./daemon-session.ts";

/** @throws CliError when kubectl and helm would find no kubeconfig of this user, who cannot read those of the node */
export function requireOwnKubeconfig({ env }: Pick<CliDeps, "env">, args: readonly string[]): void {
  if (env.KUBECONFIG || args.some((argument) => /^--kubeconfig(=|$)/.test(argument))) return;
  if (existsSync(join(env.HOME || homedir(), ".kube/config"))) return;
  throw new CliError(
    `${needsRoot}Or put a kubeconfig in ~/.kube/config or KUBECONFIG; 'sudo k8s config --user NAME' prints one.\n`,
  );
}

import { accessSync, constants } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { errorCode } from "@k8sd/lib/app-error.ts";
import { CliError } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { needsRoot } from "./daemon-session.ts";

/** @throws CliError when kubectl and helm would find no kubeconfig of this user, who cannot read those of the node */
export function requireOwnKubeconfig({ env }: Pick<CliDeps, "env">, args: readonly string[]): void {
  if (env.KUBECONFIG || args.some((argument) => /^--kubeconfig(=|$)/.test(argument))) return;
  const directory = join(env.HOME || homedir(), ".kube");
  try {
    accessSync(join(directory, "config"), constants.R_OK);
  } catch (error) {
    // An earlier command with sudo may have created the directory.
    const remedy =
      errorCode(error) === "EACCES"
        ? `Or make ${directory} and its file config yours; you cannot read them.`
        : "Or put a kubeconfig in ~/.kube/config or KUBECONFIG; 'sudo k8s config --user NAME' prints one.";
    throw new CliError(`${needsRoot}${remedy}\n`);
  }
}

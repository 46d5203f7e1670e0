import { basename, join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { FileSpec } from "@k8sd/lib/write-file.ts";
import { createPaths } from "../host/paths.ts";
import type { NodeSpec } from "./component.ts";
import { apiserverProxyEndpoints } from "./k8s-apiserver-proxy.ts";

export const fileNameRemedy = "Use a name of letters, digits, '.', '_' and '-', without a folder.";

const paths = createPaths({ root: "/", snap: "/", snapCommon: "/" });
const { authTokenWebhook, authorizationConfig, authorizationWebhook, kubeletConfig } = paths;
/** Files that k8sd itself writes to the same directory. */
const ours: ReadonlySet<string> = new Set(
  [
    paths.auditPolicy,
    authTokenWebhook,
    paths.authenticationConfig,
    authorizationConfig,
    authorizationWebhook,
    kubeletConfig,
    apiserverProxyEndpoints(paths),
  ].map((path) => basename(path)),
);

/** Returns the reason why a user's file cannot have this name. */
export function fileNameProblem(name: string): string | undefined {
  if (ours.has(name)) return "k8sd writes it";
  return /^[A-Za-z0-9_][A-Za-z0-9._-]{0,200}$/.test(name) ? undefined : "not a file name";
}

/** The user's files for arguments that refer to them, such as audit policies. */
export function extraConfigFiles(node: NodeSpec): readonly FileSpec[] {
  return Object.entries(node.extraConfigFiles).map(([name, content]) => {
    const reason = fileNameProblem(name);
    if (reason === undefined) return { path: join(node.paths.confD, name), content, mode: 0o400 };
    throw new AppError("invalid", `cannot write the file ${JSON.stringify(name)}: ${reason}`, {
      field: "extra-node-config-files",
      remedy: fileNameRemedy,
    });
  });
}

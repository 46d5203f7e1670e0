import type { NodeSpec } from "./component.ts";

export const encryptionArgument = "--encryption-provider-config";
const reloadArgument = "--encryption-provider-config-automatic-reload";

/** True when a user's arguments of kube-apiserver name a file of their own, or delete the argument. */
export function hasOwnEncryption(args: Readonly<Record<string, unknown>> = {}): boolean {
  return Object.hasOwn(args, encryptionArgument);
}

/** The arguments with which kube-apiserver uses k8sd's keys for Secrets, and the files whose change restarts it. */
export function encryptionSettings({ encryptsSecrets, extraArgs, paths }: NodeSpec): {
  readonly args: Readonly<Record<string, string>>;
  readonly restartMarks: readonly string[];
} {
  const theirs = extraArgs["kube-apiserver"] ?? {};
  if (encryptsSecrets !== true || hasOwnEncryption(theirs)) return { args: {}, restartMarks: [] };
  const reloads = theirs[reloadArgument] === undefined || theirs[reloadArgument] === "true";
  return {
    args: { [encryptionArgument]: paths.encryptionConfig, [reloadArgument]: "true" },
    restartMarks: reloads ? [] : [paths.encryptionConfig],
  };
}

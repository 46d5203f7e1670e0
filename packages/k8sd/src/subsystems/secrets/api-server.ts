import { posix } from "node:path";
import { errorText } from "@k8sd/lib/app-error.ts";
import type { ExtraArguments } from "../../core/components/arguments.ts";
import { encryptionArgument, hasOwnEncryption } from "../../core/components/encryption.ts";
import type { Paths } from "../../core/host/paths.ts";
import { readArgs } from "../../core/host/services/read-args.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";

export type ApiServerPaths = Pick<Paths, "args" | "snap" | "snapCommon" | "encryptionConfig">;

/** How this node's kube-apiserver stores Secrets, after its argument file with the user's edits. */
export interface SecretsStorage {
  readonly encryption: "off" | "on" | "custom";
  /** Of their keys in the datastore. */
  readonly prefix: string;
  /** Why k8sd cannot manage the keys. */
  readonly obstacle: string | undefined;
}

/** @param theirs the user's arguments of kube-apiserver, because its file does not show a deleted one */
export async function readSecretsStorage(paths: ApiServerPaths, theirs?: ExtraArguments): Promise<SecretsStorage> {
  const args = await readArgs(paths, "kube-apiserver");
  const file = args.get(encryptionArgument);
  const prefix = posix.join("/", args.get("--etcd-prefix") ?? "registry", "secrets/");
  if (file && file !== paths.encryptionConfig) {
    return { encryption: "custom", prefix, obstacle: `kube-apiserver has your own ${encryptionArgument}=${file}` };
  }
  if (!file && hasOwnEncryption(theirs)) {
    return { encryption: "off", prefix, obstacle: `your arguments of kube-apiserver override ${encryptionArgument}` };
  }
  const isElsewhere = /(^|,)\/secrets#/.test(args.get("--etcd-servers-overrides") ?? "");
  const obstacle = isElsewhere ? "kube-apiserver stores Secrets in another etcd (--etcd-servers-overrides)" : undefined;
  return { encryption: file ? "on" : "off", prefix, obstacle };
}

export interface ApiServerDeps {
  readonly paths: ApiServerPaths;
  /** The user's arguments of kube-apiserver, as they are now. */
  readonly extraArgs: () => ExtraArguments | undefined;
  readonly kube: () => Promise<Pick<KubeClient, "raw">>;
}

const hashMetric = /^apiserver_encryption_config_controller_last_config_info\{.*\bhash="sha256:(\w+)"/m;

/**
 * Asks the running kube-apiserver which file it has loaded, because the file on the disk proves nothing.
 * @param digest SHA-256 of the wanted content, hex
 * @returns undefined when it uses that content
 */
export async function whyNotLoaded(
  digest: string,
  deps: ApiServerDeps,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { encryption, obstacle } = await readSecretsStorage(deps.paths, deps.extraArgs());
  if (obstacle !== undefined) return obstacle;
  if (encryption === "off") return "kube-apiserver has not restarted with the keys yet";
  try {
    const loaded = hashMetric.exec(await (await deps.kube()).raw("/metrics", { signal }))?.[1];
    if (loaded === undefined) return "the metrics of kube-apiserver show no encryption configuration";
    return loaded === digest ? undefined : "kube-apiserver reloads its keys within a minute";
  } catch (error) {
    signal.throwIfAborted();
    return `kube-apiserver does not respond: ${errorText(error)}`;
  }
}

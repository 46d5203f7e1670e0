import { networkInterfaces } from "node:os";
import type { CliDeps } from "../terminal/deps.ts";

/** Variables with which kubectl and helm reach this node without the shell's proxy. `k8s config` names the node's address. */
export function bypassProxy({ env }: Pick<CliDeps, "env">): Readonly<Record<string, string>> {
  if (!env.HTTPS_PROXY && !env.https_proxy) return {};
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses.map(({ address }) => address));
  const list = [env.NO_PROXY || env.no_proxy || [], own].flat().join(",");
  return { NO_PROXY: list, no_proxy: list };
}

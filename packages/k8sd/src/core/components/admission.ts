import type { NodeSpec } from "./component.ts";

const flag = "--enable-admission-plugins";
const usualPlugins = "NodeRestriction";

/** The flags that list admission plugins, with their values before the user's arguments and the `security` keys. */
export const pluginLists: ReadonlyMap<string, string> = new Map([
  [flag, usualPlugins],
  ["--disable-admission-plugins", ""],
]);

const denyExternalIps = "DenyServiceExternalIPs";

/**
 * Returns the node with the plugins of the `security` keys in kube-apiserver's list. They also go into a user's own list, which
 * would otherwise switch them off unnoticed.
 */
export function withAdmissionPlugins(node: NodeSpec): NodeSpec {
  const theirs = node.extraArgs["kube-apiserver"] ?? {};
  const { [flag]: enabled = usualPlugins, "--disable-admission-plugins": disabled } = theirs;
  if (enabled === null) return node;
  const plugins = enabled.split(",").filter((name) => name !== "");
  // kube-apiserver does not start with a plugin in both lists.
  const isNamed = [...plugins, ...(disabled ?? "").split(",")].includes(denyExternalIps);
  const all = node.security["deny-external-ips"] && !isNamed ? [...plugins, denyExternalIps].join(",") : enabled;
  return { ...node, extraArgs: { ...node.extraArgs, "kube-apiserver": { ...theirs, [flag]: all } } };
}

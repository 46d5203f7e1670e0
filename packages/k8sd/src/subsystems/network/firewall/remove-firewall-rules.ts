/**
 * Converts the output of `iptables-save` to input for `iptables-restore --noflush` that deletes all chains and rules of
 * Kubernetes and k8sd. Empty when there are none. Other chains and rules stay.
 */
export function withoutKubernetes(saved: string): string {
  const tables = saved.split(/^(?=\*)/m).filter((part) => part.startsWith("*"));
  return tables.map(tableWithoutKubernetes).join("");
}

const ours = /^(KUBE|K8SD)-/;
/** Chains of the plugin for host ports. All networks of the machine share them, and the plugin never removes them. */
const ofHostPorts = /^CNI-HOSTPORT-/;

function tableWithoutKubernetes(table: string): string {
  const lines = table.split("\n");
  const rules = lines.flatMap((line) => {
    const [, chain = "", target = ""] = /^-A (\S+) .*-[jg] (\S+)/.exec(line) ?? [];
    return chain === "" ? [] : [{ line, chain, target }];
  });
  const hasHostPorts = rules.some(({ chain }) => chain === "CNI-HOSTPORT-DNAT");
  const isOurs = (chain: string): boolean => ours.test(chain) || (!hasHostPorts && ofHostPorts.test(chain));
  const chains = lines.flatMap((line) => /^:(\S+)/.exec(line)?.[1] ?? []).filter(isOurs);
  const jumps = rules.filter(({ chain, target }) => isOurs(target) && !isOurs(chain));
  if (chains.length === 0 && jumps.length === 0) return "";
  return [
    lines[0] ?? "",
    ...jumps.map(({ line }) => line.replace(/^-A/, "-D")),
    // Chains are flushed first, because a chain with references cannot be deleted.
    ...chains.map((chain) => `-F ${chain}`),
    ...chains.map((chain) => `-X ${chain}`),
    "COMMIT",
    "",
  ].join("\n");
}

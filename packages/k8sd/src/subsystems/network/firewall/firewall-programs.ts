import { join } from "node:path";
import { readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import type { Host } from "../../../core/host/host.ts";

/**
 * The programs for the rules of an IP family: `iptables`, and its other variant when something on this machine uses that. A
 * packet must pass the rules of both.
 */
export async function firewallPrograms(
  family: 4 | 6,
  host: Pick<Host, "run" | "paths">,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const [program, names, table] =
    family === 6 ? ["ip6tables", "ip6_tables_names", "ip6 filter"] : ["iptables", "ip_tables_names", "ip filter"];
  /** Empty when the program is missing. */
  const output = async (...argv: string[]): Promise<string> => {
    const { stdout } = await host.run(argv, { signal }).catch(() => ({ stdout: "" }));
    signal.throwIfAborted();
    return stdout;
  };
  const { stdout: version } = await host.run([program, "--version"], { signal });
  const [other, isUsed] = version.includes("nf_tables")
    ? [`${program}-legacy`, /^filter$/m.test(await readTextOrEmpty(join(host.paths.root, "proc/net", names)))]
    : [`${program}-nft`, (await output("nft", "list", "tables")).split("\n").includes(`table ${table}`)];
  return isUsed && (await output(other, "--version")) !== "" ? [program, other] : [program];
}

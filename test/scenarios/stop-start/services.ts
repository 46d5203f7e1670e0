import type { Host } from "../../hosts/types.ts";

/** The units of components that run or are starting. */
export async function activeServices(host: Host): Promise<readonly string[]> {
  const { stdout } = await host.run("systemctl", "list-units", "--no-legend", "--plain", "k8s-*");
  return stdout.match(/^\S+/gm) ?? [];
}

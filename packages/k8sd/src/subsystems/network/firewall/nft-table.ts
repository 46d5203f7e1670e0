import type { Host } from "../../../core/host/host.ts";

/** Tables of nftables that belong to k8sd alone, for both IP families. */
export const ownTables = { policies: "k8sd-policies", tunnels: "k8sd-tunnels" } as const;
type OwnTable = (typeof ownTables)[keyof typeof ownTables];

/** False after a restart of the machine's firewall, which deletes all tables. */
export async function hasTable(name: OwnTable, host: Pick<Host, "run">, signal: AbortSignal): Promise<boolean> {
  const { stdout } = await host.run(["nft", "list", "tables"], { signal });
  return stdout.split("\n").includes(`table inet ${name}`);
}

/**
 * Replaces a table in one step, so that no packet comes between the old and the new rules.
 * @param chains empty to delete the table
 */
export async function replaceTable(
  name: OwnTable,
  chains: string,
  host: Pick<Host, "run">,
  signal: AbortSignal,
): Promise<void> {
  await host.run(["nft", "-f", "-"], { signal, input: replacement(name, chains) });
}

/** Throws when the table could not be replaced by this one. Changes nothing. */
export async function checkTable(
  name: OwnTable,
  chains: string,
  host: Pick<Host, "run">,
  signal: AbortSignal,
): Promise<void> {
  await host.run(["nft", "--check", "-f", "-"], { signal, input: replacement(name, chains) });
}

function replacement(name: OwnTable, chains: string): string {
  // The first line lets the second one succeed when there is no table yet.
  const removed = `table inet ${name}\ndelete table inet ${name}\n`;
  return chains === "" ? removed : `${removed}table inet ${name} {\n${chains}}\n`;
}

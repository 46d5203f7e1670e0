import { errorText, isKind } from "@k8sd/lib/app-error.ts";
import type { Host } from "../../../core/host/host.ts";

/** Family and name of the tables of nftables that belong to k8sd alone. Only the family `bridge` knows the interfaces of Pods. */
export const ownTables = {
  policies: "inet k8sd-policies",
  broadcasts: "bridge k8sd-broadcasts",
  sources: "bridge k8sd-sources",
  unencrypted: "inet k8sd-unencrypted",
  tunnels: "inet k8sd-tunnels",
} as const;
type OwnTable = (typeof ownTables)[keyof typeof ownTables];

/** False after a restart of the machine's firewall, which deletes all tables. */
export async function hasTable(name: OwnTable, host: Pick<Host, "run">, signal: AbortSignal): Promise<boolean> {
  const { stdout } = await host.run(["nft", "list", "tables"], { signal });
  return stdout.split("\n").includes(`table ${name}`);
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

export function renderChain(name: string, lines: readonly string[]): string {
  return `\tchain ${name} {\n${lines.map((line) => `\t\t${line}\n`).join("")}\t}\n`;
}

/** Keeps a table that the node can work without, and runs `nft` only for new rules, after a failure or when asked to verify. */
export function createOptionalTable(name: OwnTable, host: Pick<Host, "run">) {
  /** Undefined while the rules of an earlier start may be there. */
  let wanted: string | undefined;
  let problem: string | undefined;

  async function write(chains: string, signal: AbortSignal): Promise<void> {
    // Deleting fails in a kernel without the table's family.
    if (chains !== "" || (await hasTable(name, host, signal))) await replaceTable(name, chains, host, signal);
  }

  return {
    /**
     * @param chains empty to delete the table
     * @param verify also restores a deleted table
     * @returns why the rules are not applied, and the remedy
     */
    put: async (chains: string, verify: boolean, signal: AbortSignal): Promise<string | undefined> => {
      const isSame = chains === wanted;
      if (isSame && !verify && problem === undefined) return undefined;
      try {
        const isThere = isSame && problem === undefined && (chains === "" || (await hasTable(name, host, signal)));
        if (!isThere) await write(chains, signal);
        problem = undefined;
      } catch (error) {
        signal.throwIfAborted();
        const isMissing = isKind(error, "not-found");
        const remedy = isMissing
          ? "Install the package nftables."
          : "The kernel needs nf_tables with the family bridge.";
        // Without the program, there is no table to delete.
        problem = chains === "" && isMissing ? undefined : `${errorText(error)}. ${remedy}`;
      }
      wanted = chains;
      return problem;
    },
  };
}

function replacement(name: OwnTable, chains: string): string {
  // The first line lets the second one succeed when there is no table yet.
  const removed = `table ${name}\ndelete table ${name}\n`;
  return chains === "" ? removed : `${removed}table ${name} {\n${chains}}\n`;
}

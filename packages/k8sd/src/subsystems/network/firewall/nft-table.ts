import { AppError, errorText, isKind } from "@k8sd/lib/app-error.ts";
import type { Host } from "../../../core/host/host.ts";
import { installKernelModules, installNftables } from "../../../core/host/remedies.ts";

/** Family and name of the tables of nftables that belong to k8sd alone. Only the family `bridge` knows the interfaces of Pods. */
export const ownTables = {
  pods: "inet k8sd-pods",
  policies: "inet k8sd-policies",
  broadcasts: "bridge k8sd-broadcasts",
  sources: "bridge k8sd-sources",
  unencrypted: "inet k8sd-unencrypted",
  tunnels: "inet k8sd-tunnels",
  relay: "inet k8sd-relay",
} as const;
type OwnTable = (typeof ownTables)[keyof typeof ownTables];

/** False after a restart of the machine's firewall, which deletes all tables. */
export async function hasTable(name: OwnTable, host: Pick<Host, "run">, signal: AbortSignal): Promise<boolean> {
  return (await listTables(host, signal)).includes(name);
}

/** @returns family and name of each table */
export async function listTables(host: Pick<Host, "run">, signal: AbortSignal): Promise<readonly string[]> {
  const { stdout } = await host.run(["nft", "list", "tables"], { signal });
  return stdout.split("\n").map((line) => line.replace(/^table /, ""));
}

/** Why `nft` failed, and the remedy for this cause. */
export function explainNftError(error: unknown): string {
  return `${errorText(error)}. ${remedyOf(error)}`;
}

function remedyOf(error: unknown): string {
  if (isKind(error, "not-found")) return installNftables;
  if (error instanceof AppError && error.remedy !== undefined) return error.remedy;
  if (isKind(error, "timeout")) return "Reduce the load of this machine; k8sd tries again.";
  const text = errorText(error);
  if (/not permitted|Permission denied/.test(text)) return "Let k8sd run nft with the capability CAP_NET_ADMIN.";
  if (/not supported|No such file/.test(text)) {
    return `The kernel needs nf_tables with the families inet and bridge. ${installKernelModules}`;
  }
  return "Upgrade the package nftables; if that does not help, report this message as a bug of k8sd.";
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
        // Without the program, there is no table to delete.
        problem = chains === "" && isKind(error, "not-found") ? undefined : explainNftError(error);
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

import { isKind } from "@k8sd/lib/app-error.ts";
import type { Host } from "../../../core/host/host.ts";
import { hasTable, isIntact, type OwnTable, replaceTable } from "../firewall/nft-table.ts";
import { noRules, type Ruleset, renderChanges, renderTable } from "./ruleset.ts";

/** Brings a table of the kernel from one ruleset to the next, each time in one transaction. */
export function createRuleTable(name: OwnTable, host: Pick<Host, "run">) {
  /** Undefined while the table's content is unknown. */
  let written: Ruleset | undefined;

  const run = (input: string, signal: AbortSignal) => host.run(["nft", "-f", "-"], { signal, input });

  async function remove(signal: AbortSignal): Promise<void> {
    try {
      // Deleting fails in a kernel without the table's family.
      if (await hasTable(name, host, signal)) await replaceTable(name, "", host, signal);
    } catch (error) {
      // Without the program, there is no table.
      if (!isKind(error, "not-found")) throw error;
    }
  }

  /** @returns undefined when someone else has changed the table, or the kernel refuses the new rules */
  async function change(before: Ruleset, after: Ruleset, signal: AbortSignal): Promise<Ruleset | undefined> {
    const { commands, result } = renderChanges(name, before, after);
    try {
      if (commands !== "") await run(commands, signal);
      return result;
    } catch {
      signal.throwIfAborted();
      return undefined;
    }
  }

  return {
    /**
     * @param ruleset without chains to delete the table
     * @param verify also restores a deleted or flushed table
     */
    put: async (ruleset: Ruleset, verify: boolean, signal: AbortSignal): Promise<void> => {
      const before = written;
      written = undefined;
      if (ruleset.chains.size === 0) {
        if (before !== noRules) await remove(signal);
        written = noRules;
        return;
      }
      const isThere = before !== undefined && before !== noRules && (!verify || (await isIntact(name, host, signal)));
      if (isThere) written = await change(before, ruleset, signal);
      if (written !== undefined) return;
      await run(renderTable(name, ruleset), signal);
      written = ruleset;
    },

    /** Throws when the kernel would not take the ruleset. Changes nothing. */
    check: async (ruleset: Ruleset, signal: AbortSignal): Promise<void> => {
      await host.run(["nft", "--check", "-f", "-"], { signal, input: renderTable(name, ruleset) });
    },
  };
}

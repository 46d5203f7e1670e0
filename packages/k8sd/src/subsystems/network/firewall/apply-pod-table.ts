import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { hostPortTables, restoreHostPorts } from "./host-ports.ts";
import { listTables, ownTables, replaceTable } from "./nft-table.ts";
import { renderPodTable } from "./pod-rules.ts";

/** Restarting a firewall removes the rules, so they are checked again. */
const periodMs = 10_000;

/** Keeps the rules for masquerading and host ports on a node without iptables. */
export function applyPodTable(spec: () => NodeSpec, host: Pick<Host, "run" | "paths">): Controller {
  let written: string | undefined;

  return {
    name: "apply-pod-table",
    reconcile: async (signal) => {
      const tables = await listTables(host, signal);
      const chains = renderPodTable(spec().network);
      const isNew = chains !== written || !tables.includes(ownTables.pods);
      if (isNew) await replaceTable(ownTables.pods, chains, host, signal);
      const present = hostPortTables.filter((table) => tables.includes(table));
      // Only after a flush: at other times, a Pod without rules is being deleted.
      if (isNew || present.length === 0) {
        const listed = present.map((table) => host.run(["nft", "list", "table", ...table.split(" ")], { signal }));
        const rules = (await Promise.all(listed)).map(({ stdout }) => stdout).join("\n");
        await restoreHostPorts(spec(), host, signal, rules);
      }
      written = chains;
      return periodMs;
    },
  };
}

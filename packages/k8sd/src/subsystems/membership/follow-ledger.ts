import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import { podCidrsOf } from "../../core/ledger/member-facts.ts";
import type { LedgerView, MemberRecord } from "../../core/ledger/records.ts";
import type { KnownConfig } from "../../core/node/cluster-config.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { Roster } from "../../core/peers/roster.ts";

/** The watch ended because the datastore was unavailable. */
const retryMs = 500;

/**
 * On control planes: follows the ledger with the roster and the known configuration. A node whose etcd has no quorum
 * reads from its peers, and a peer recovered from an older copy may know fewer addresses than this node. Without those
 * addresses the node could not find the cluster again, so an older epoch does not replace the roster.
 */
export function followLedger(
  { config, epoch = 1, spec }: Pick<LocalNode, "config" | "epoch" | "spec">,
  deps: {
    readonly roster: Pick<Roster, "follow">;
    readonly datastore: () => Promise<Datastore>;
    readonly config: Pick<KnownConfig, "take">;
    readonly seen: (view: LedgerView) => void;
  },
): Controller {
  return {
    name: "follow-ledger",
    reconcile: async (signal) => {
      const ledger = createLedger(await deps.datastore());
      const podCidrs = (member: MemberRecord) => podCidrsOf(config, member);
      // Recoveries concern only etcd on the members.
      const own = spec.datastore.engine === "etcd" ? { epoch } : {};
      const seen = (view: LedgerView): void => {
        if (view.config !== undefined) {
          const { value, revision } = view.config;
          deps.config.take({ config: value, epoch: view.epoch, revision });
        }
        deps.seen(view);
      };
      await deps.roster.follow(ledger, { podCidrs, seen, ...own }, signal);
      return retryMs;
    },
  };
}

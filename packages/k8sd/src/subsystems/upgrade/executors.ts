import { AppError } from "@k8sd/lib/app-error.ts";
import { poll } from "@k8sd/lib/wait.ts";
import { createUpgradeRecords, type UpgradeRecord } from "../../core/ledger/upgrade-records.ts";
import type { NodeContext } from "../../core/node/context.ts";
import type { Executors } from "../../core/operations/plan.ts";
import { createSaveExecutors, type SaveDeps } from "../backup/save-executors.ts";
import { aborted, isOver } from "./next-step.ts";
import type { UpgradeInput, UpgradeStep } from "./plan.ts";

const datastoreMs = 60_000;

export function createUpgradeExecutors(
  deps: SaveDeps & Pick<NodeContext, "connections">,
): Executors<UpgradeStep, UpgradeInput, undefined> {
  /** After a power failure, the operation continues while the datastore starts. */
  async function openRecords(signal: AbortSignal) {
    const open = async (abort: AbortSignal) => {
      const records = createUpgradeRecords(await deps.connections().datastore());
      await records.read(abort);
      return records;
    };
    return poll(open, { what: "read the state of upgrades", deadlineMs: datastoreMs, intervalMs: 500, signal });
  }

  return {
    ...createSaveExecutors(deps),

    "begin-upgrade": {
      run: async (_step, context) => {
        const { upgrade } = context.input;
        const records = await openRecords(context.signal);
        await records.change((known) => {
          // Repeated after a crash: other control planes may have continued it.
          if (known?.id === upgrade.id) return known;
          if (known === undefined || isOver(known)) return upgrade;
          throw underWay();
        }, context.signal);
      },
      // The answer to the write may have been lost. The steps before delete the snapshot.
      undo: async (_step, context) => {
        const { id } = context.input.upgrade;
        const records = await openRecords(context.signal);
        await records.change((known) => (known?.id === id ? withoutSnapshot(aborted(known)) : known), context.signal);
      },
    },
  };
}

export function underWay(): AppError {
  return new AppError("conflict", "cannot begin an upgrade: another one is under way", {
    remedy: "See 'k8s upgrade status', or end it with 'k8s upgrade abort'.",
  });
}

const withoutSnapshot = ({ snapshot: _deleted, ...record }: UpgradeRecord): UpgradeRecord => record;

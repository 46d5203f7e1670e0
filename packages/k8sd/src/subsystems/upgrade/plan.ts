import type { UpgradeRecord } from "../../core/ledger/upgrade-records.ts";
import { type Bare, operationType, type Plan } from "../../core/operations/plan.ts";
import { planSave, type SaveInput, type SaveStep } from "../backup/save-plan.ts";

/** The snapshot's place, and the state of the upgrade at its beginning. */
export interface UpgradeInput extends SaveInput {
  readonly upgrade: UpgradeRecord;
}

export type UpgradeStep = SaveStep | Bare<"begin-upgrade">;

export const upgradeOperation = operationType<UpgradeStep, UpgradeInput>("upgrade");

/** Afterwards the ledger has the state of the upgrade, and any control plane continues it. */
export function planUpgrade(
  input: UpgradeInput,
  { snapshot }: { readonly snapshot: boolean },
  requestId: string,
): Plan<UpgradeStep, UpgradeInput, undefined> {
  const steps: readonly UpgradeStep[] = [
    ...(snapshot ? planSave(input, requestId).steps : []),
    { kind: "begin-upgrade", title: "Begin the upgrade", args: null },
  ];
  return {
    operation: upgradeOperation,
    requestId,
    input,
    steps,
    commit: steps.length - 1,
    commitsElsewhere: true,
    result: {},
  };
}

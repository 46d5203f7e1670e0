import type { RecoveryPlan } from "@k8sd/api-types";
import { CliError } from "./cli-error.ts";
import type { CliDeps } from "./deps.ts";

export interface Consent {
  readonly yes: boolean;
  readonly force: boolean;
}

/** Asks for confirmation of the displayed plan. @throws CliError when the plan is refused or not confirmed */
export async function approve(
  { refusal }: Pick<RecoveryPlan, "refusal">,
  { yes, force }: Consent,
  deps: CliDeps,
): Promise<void> {
  if (refusal !== undefined && !(force && refusal.forceable)) {
    throw new CliError(`Error: ${refusal.message}. ${refusal.remedy}\n`);
  }
  if (!yes) await confirm(deps);
}

/** Ends the command unless the answer is yes. */
export async function confirm(deps: CliDeps): Promise<void> {
  const input = deps.stdin();
  if (!("isTTY" in input && input.isTTY === true)) {
    throw new CliError(
      "Error: cannot ask for confirmation: stdin is not a terminal. Add --yes to run the plan above.\n",
    );
  }
  deps.printError("Continue? [no]: ");
  const { createInterface } = await import("node:readline");
  using lines = createInterface({ input });
  const { value } = await lines[Symbol.asyncIterator]().next();
  if (!/^y(es)?$/i.test(String(value ?? "").trim())) throw new CliError("Nothing was changed.\n");
}

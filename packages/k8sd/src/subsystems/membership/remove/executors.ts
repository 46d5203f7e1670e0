import { createLedger } from "../../../core/ledger/ledger.ts";
import type { Connections } from "../../../core/node/connections.ts";
import type { Executors, StepContext } from "../../../core/operations/plan.ts";
import type { CleanUpMember, Leaving } from "./clean-up-member.ts";
import type { RemoveInput, RemoveStep } from "./plan.ts";

export interface RemoveDeps {
  readonly connections: () => Connections;
  readonly cleanUp: CleanUpMember;
  readonly now: () => number;
}

export function createRemoveExecutors({
  connections,
  cleanUp,
  now,
}: RemoveDeps): Executors<RemoveStep, RemoveInput, undefined> {
  const leaving = (context: StepContext<RemoveInput>): Leaving => {
    const { member, force, until } = context.input;
    return { ...member, removal: { force, until } };
  };
  return {
    "mark-leaving": {
      run: async (_step, context) => {
        const { member, force, until } = context.input;
        await cleanUp.nameVolumes(member, context);
        const ledger = createLedger(await connections().datastore());
        await ledger.leave(member.id, now(), context.signal, { force, until });
      },
    },
    drain: { run: (_step, context) => cleanUp.drain(leaving(context), context.input.drainMs, context) },
    "leave-datastore": { run: (_step, context) => cleanUp.leaveDatastore(leaving(context), context) },
    "delete-node": { run: (_step, context) => cleanUp.deleteNode(leaving(context), context) },
    "forget-member": { run: (_step, context) => cleanUp.forget(leaving(context), context) },
  };
}

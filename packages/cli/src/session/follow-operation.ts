import type { EndpointName, ResponseOf } from "@k8sd/api-types";
import type { CallOptions, Client } from "../client/client.ts";
import { type OperationObserver, startOperation } from "../client/operation.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { createProgress, type Progress } from "../terminal/progress.ts";

/** Runs an operation and shows its steps on stderr. The first Ctrl-C cancels it; the second ends only the command. */
export async function followOperation<N extends EndpointName>(
  client: Client,
  name: N,
  options: CallOptions<N>,
  deps: CliDeps,
): Promise<ResponseOf<N>> {
  const progress = createProgress({ write: deps.printError, terminal: deps.errorTerminal(), now: Date.now });
  const operation = startOperation(client, name, options, observer(progress));
  let interrupted = false;
  const restore = deps.onInterrupt(() => {
    if (interrupted) {
      progress.say("k8sd continues in the background. Check the result with 'k8s status'.");
      deps.exit(1);
    }
    interrupted = true;
    progress.say("Cancelling: k8sd undoes the completed steps. Press Ctrl-C again to exit without waiting.");
    operation.cancel();
  });
  try {
    return await operation.result;
  } finally {
    restore();
    progress.close();
  }
}

/** Shows the steps of an operation that somebody else has started. Ctrl-C ends only the command. */
export async function watchOperation(
  client: Client,
  options: CallOptions<"getOperation">,
  deps: CliDeps,
): Promise<void> {
  const progress = createProgress({ write: deps.printError, terminal: deps.errorTerminal(), now: Date.now });
  await startOperation(client, "getOperation", options, observer(progress)).result.finally(progress.close);
}

function observer(progress: Progress): OperationObserver {
  return {
    step: progress.show,
    lost: (reason) => progress.say(`Lost the connection to k8sd (${reason}). The operation continues; reconnecting.`),
    reconnected: () => progress.say("Reconnected to k8sd."),
    notCancelled: (reason) => progress.say(`Cannot cancel: ${reason}`),
  };
}

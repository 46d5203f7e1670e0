import type { OperationEvent } from "@k8sd/api-types";
import { createEventLog } from "./event-log.ts";
import type { OperationRun, Runner } from "./runner.ts";

/**
 * An operation that starts after a request to other nodes; callers can follow it from now on.
 * @param begun undefined when there is nothing to do
 * @param before events of the other nodes until the operation starts
 */
export function deferredRun<R>(
  id: string,
  begun: Promise<OperationRun | undefined>,
  before?: AsyncIterable<OperationEvent>,
): OperationRun<R> {
  const result = begun.then((run) => run?.result) as Promise<R>;
  result.catch(() => {
    // The caller gets the error; without one it must not end the daemon.
  });
  return {
    id,
    events: (async function* () {
      if (before !== undefined) yield* before;
      const run = await begun.catch(() => undefined);
      if (run !== undefined) yield* run.events;
    })(),
    result,
  };
}

/**
 * Returns the same operation for the same request ID, also before it has started.
 * @param resultOf converts the result of the operation; undefined when there was nothing to do
 */
export function oncePerRequest<R>(runner: Pick<Runner, "find">, resultOf: (result: unknown) => R) {
  const asking = new Map<string, OperationRun<R>>();
  return {
    /** True while an operation that was requested earlier has not started yet. */
    isBehind: (requestId: string): boolean => {
      const [first = requestId] = asking.keys();
      return first !== requestId;
    },

    /** @param begin receives a function that adds events before the operation starts */
    run(
      requestId: string,
      begin: (tell: (event: OperationEvent) => void) => Promise<OperationRun | undefined>,
    ): OperationRun<R> {
      const known = runner.find(requestId);
      if (known !== undefined) return { ...known, result: known.result.then(resultOf) };
      const earlier = asking.get(requestId);
      if (earlier !== undefined) return earlier;
      const before = createEventLog();
      const begun = begin(before.add);
      const deferred = deferredRun<unknown>(requestId, begun, before.read());
      const run = { ...deferred, result: deferred.result.then(resultOf) };
      run.result.catch(() => {
        // The caller gets the error, as above.
      });
      asking.set(requestId, run);
      const forget = (): void => {
        asking.delete(requestId);
        before.end();
      };
      begun.then(forget, forget);
      return run;
    },
  };
}

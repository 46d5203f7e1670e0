import type { OperationEvent } from "@k8sd/api-types";

/** Past and future events of one operation, for any number of readers that may start late. */
export interface EventLog {
  add(event: OperationEvent): void;
  end(): void;
  /** The events so far. */
  seen(): readonly OperationEvent[];
  read(): AsyncIterable<OperationEvent>;
}

export function createEventLog(past: readonly OperationEvent[] = []): EventLog {
  const events = [...past];
  let ended = false;
  let changed = Promise.withResolvers<void>();
  const wake = (): void => {
    changed.resolve();
    changed = Promise.withResolvers();
  };
  return {
    add: (event) => {
      events.push(event);
      wake();
    },
    end: () => {
      ended = true;
      wake();
    },
    seen: () => [...events],
    read: async function* () {
      for (let next = 0; ; ) {
        const event = events[next];
        if (event !== undefined) {
          next += 1;
          yield event;
        } else if (ended) {
          return;
        } else {
          await changed.promise;
        }
      }
    },
  };
}

import type { EndpointName, OperationEvent, ResponseOf } from "@k8sd/api-types";
import { type CallOptions, type Client, deadline, pause, queryError, requestTo } from "./client.ts";
import { isStarting, LostConnectionError, UnreachableError } from "./errors.ts";
import { readEvents } from "./event-stream.ts";
import { openEnvelope, pieces, readText, send } from "./transport.ts";

export interface OperationObserver {
  step(event: OperationEvent): void;
  /** The connection is lost. The client reconnects to follow the same operation. */
  lost(reason: string): void;
  reconnected(): void;
  /** The daemon has refused to cancel, or has not answered. */
  notCancelled(reason: string): void;
}

export interface RunningOperation<T> {
  readonly result: Promise<T>;
  /** Asks the daemon to cancel and undo the operation. `result` settles when the daemon has finished. */
  cancel(): void;
}

const reconnectEveryMs = 200;
const cancelWithin = 10e9;

/**
 * Starts an operation and waits for its result. All requests have the same ID, so that a client that reconnects gets the
 * running operation instead of a new one. The signal ends only the wait.
 */
export function startOperation<N extends EndpointName>(
  client: Client,
  name: N,
  options: CallOptions<N>,
  observer: OperationObserver,
): RunningOperation<ResponseOf<N>> {
  const request = requestTo(name, options);
  const requestId = crypto.randomUUID();
  let operationId: string | undefined;
  let cancelWanted = false;

  async function requestCancel(id: string): Promise<void> {
    await client.call("cancelOperation", { id, signal: deadline(cancelWithin) });
  }

  /** Cancels by the request's ID, because an operation has no ID before its first step. */
  async function cancelRequest(): Promise<void> {
    try {
      await requestCancel(requestId);
      cancelWanted = false;
    } catch {
      // The event of the first step has the operation's ID and cancels it.
    }
  }

  async function cancelOperation(id: string): Promise<void> {
    try {
      await requestCancel(id);
    } catch (error) {
      observer.notCancelled(error instanceof Error ? error.message : String(error));
    }
  }

  function onStep(event: OperationEvent): void {
    if (operationId === undefined && cancelWanted) void cancelOperation(event.operation);
    operationId = event.operation;
    observer.step(event);
  }

  async function ask(answered: () => void): Promise<unknown> {
    const answer = await send(client.socketPath, {
      ...request,
      headers: { accept: "text/event-stream", "x-request-id": requestId },
    });
    const status = answer.statusCode ?? 0;
    if (!answer.headers["content-type"]?.startsWith("text/event-stream")) {
      return openEnvelope(await readText(answer, request.signal), status);
    }
    answered();
    for await (const event of readEvents(pieces(answer, request.signal))) {
      if (event.name === "step") onStep(JSON.parse(event.data));
      if (event.name === "result") return openEnvelope(event.data, status);
    }
    throw new LostConnectionError("k8sd ended the stream without a result");
  }

  async function follow(): Promise<ResponseOf<N>> {
    let lost = false;
    const answered = () => {
      if (lost) observer.reconnected();
      lost = false;
    };
    try {
      for (;;) {
        try {
          return (await ask(answered)) as ResponseOf<N>;
        } catch (error) {
          const gone = error instanceof LostConnectionError || error instanceof UnreachableError;
          if (!gone && !isStarting(error)) throw error;
          if (gone && !lost) {
            observer.lost(error.message);
            lost = true;
          }
        }
        await pause(reconnectEveryMs, request.signal);
      }
    } catch (error) {
      throw queryError(request, error);
    }
  }

  return {
    result: follow(),
    cancel() {
      cancelWanted = true;
      void (operationId === undefined ? cancelRequest() : cancelOperation(operationId));
    },
  };
}

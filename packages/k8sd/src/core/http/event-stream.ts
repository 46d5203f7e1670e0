import type { OperationEvent } from "@k8sd/api-types";
import type { OperationRun } from "../operations/runner.ts";
import { toJson } from "./json.ts";

/** Shorter than the idle timeouts of proxies and clients. */
const heartbeatMs = 10_000;

export const eventStreamType = "text/event-stream";

/** The steps of an operation as server-sent events. The last event, `result`, contains the envelope of the plain answer. */
export function eventStream(
  run: OperationRun<unknown>,
  envelopeOf: (run: OperationRun<unknown>) => Promise<unknown>,
): ReadableStream<Uint8Array> {
  const encoder = new TextEncoder();
  const events = run.events[Symbol.asyncIterator]();
  let heartbeat: NodeJS.Timeout | undefined;
  let closed = false;
  return new ReadableStream({
    async start(controller) {
      const send = (text: string): void => {
        if (!closed) controller.enqueue(encoder.encode(text));
      };
      heartbeat = setInterval(() => send(": keep-alive\n\n"), heartbeatMs);
      const pump = async (): Promise<void> => {
        try {
          for (let next = await events.next(); !next.done && !closed; next = await events.next()) {
            send(message("step", next.value satisfies OperationEvent));
          }
        } catch {
          // The operation failed; the result contains the error.
        }
        send(message("result", await envelopeOf(run)));
        clearInterval(heartbeat);
        if (!closed) controller.close();
      };
      // Not awaited, because the stream sends nothing before start() returns.
      pump().catch((error: unknown) => controller.error(error));
    },
    cancel() {
      // The client disconnected; the operation continues.
      closed = true;
      clearInterval(heartbeat);
    },
  });
}

function message(event: "step" | "result", data: unknown): string {
  return `event: ${event}\ndata: ${toJson(data)}\n\n`;
}

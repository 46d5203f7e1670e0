import { connect } from "node:net";
import type { HostPort } from "@k8sd/lib/address.ts";
import { errorCode } from "@k8sd/lib/app-error.ts";

/** "refused": the way is open, and nothing listens yet. "blocked": a firewall drops or rejects the connection. */
export type PortAnswer = "open" | "refused" | "blocked";

/** Long enough for three attempts of the kernel, so that one lost packet is no firewall. */
const answerMs = 4_000;

/** Opens a TCP connection and closes it again. */
export function probePort(target: HostPort, signal: AbortSignal, limitMs = answerMs): Promise<PortAnswer> {
  const { promise, resolve, reject } = Promise.withResolvers<PortAnswer>();
  const socket = connect(target);
  // On a busy machine the answer may have arrived before this timer runs, so it is read first.
  const limit = setTimeout(() => setImmediate(() => resolve("blocked")), limitMs);
  const onAbort = (): void => reject(signal.reason);
  signal.addEventListener("abort", onAbort, { once: true });
  if (signal.aborted) onAbort();
  socket.once("connect", () => resolve("open"));
  socket.once("error", (error) => resolve(errorCode(error) === "ECONNREFUSED" ? "refused" : "blocked"));
  return promise.finally(() => {
    clearTimeout(limit);
    signal.removeEventListener("abort", onAbort);
    socket.destroy();
  });
}

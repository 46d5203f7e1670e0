import { connect } from "node:net";
import { splitHostPort } from "@k8sd/lib/address.ts";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";

const greetingTimeoutMs = 5_000;

/**
 * Returns the addresses at which monitors answer. Clusters without the first version of Ceph's protocol listen on port 3300 alone.
 * @throws AppError with the reason for each address
 */
export async function findMonitors(monitors: readonly string[], signal: AbortSignal): Promise<readonly string[]> {
  const second = monitors.map((address) => address.replace(/:6789$/, ":3300"));
  const reasons: string[] = [];
  for (const addresses of second.join() === monitors.join() ? [monitors] : [monitors, second]) {
    const enough = new AbortController();
    try {
      await Promise.any(addresses.map((address) => greeting(address, AbortSignal.any([signal, enough.signal]))));
      return addresses;
    } catch (error) {
      reasons.push(error instanceof AggregateError ? error.errors.map(errorText).join(", ") : errorText(error));
    } finally {
      enough.abort();
    }
  }
  signal.throwIfAborted();
  throw new AppError("unavailable", `no monitor answers: ${reasons[0]}`, {
    remedy: "If only other machines reach them, add --no-check.",
  });
}

/** A monitor speaks first. */
function greeting(address: string, signal: AbortSignal): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const socket = connect({ ...(splitHostPort(address) ?? { host: address, port: 0 }), signal });
  let fault = `${address} does not answer`;
  socket
    .setTimeout(greetingTimeoutMs, () => socket.destroy())
    .on("connect", () => {
      fault = `${address} is not a monitor of Ceph`;
    })
    .on("data", (data) => {
      if (data.toString("latin1").startsWith("ceph v")) resolve();
      socket.destroy();
    })
    .on("error", ({ message }) => {
      fault = message;
    })
    .on("close", () => reject(new Error(fault)));
  return promise;
}

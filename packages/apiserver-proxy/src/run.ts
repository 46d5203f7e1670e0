import { networkInterfaces } from "node:os";
import { untilAborted } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import type { Endpoint } from "./endpoints-file.ts";
import { followEndpoints } from "./follow-endpoints.ts";
import type { ProxyOptions } from "./options.ts";
import { defaultSettings, startProxy } from "./proxy.ts";

/** Serves until the signal aborts. */
export async function runProxy(options: ProxyOptions, log: Logger, signal: AbortSignal): Promise<void> {
  await using started = new AsyncDisposableStack();
  const proxy = await startProxy({ ...defaultSettings, listen: options.listen }, log);
  started.defer(() => proxy.stop());
  log.info({ port: proxy.port }, "Serving");
  const { endpointsFile: path, refreshMs } = options;
  const following = await followEndpoints({ path, refreshMs }, log, (endpoints) => {
    const others = withoutSelf(endpoints, proxy.port, log);
    if (others.length > 0) proxy.set(others);
  });
  started.defer(() => following.stop());
  await untilAborted(signal);
  log.info(proxy.stats(), "Stopping");
}

/** Removes the proxy's own address, because a proxy that connects to itself uses up all file descriptors. */
function withoutSelf(endpoints: readonly Endpoint[], port: number, log: Logger): readonly Endpoint[] {
  const own = new Set(
    Object.values(networkInterfaces()).flatMap((addresses) => addresses?.map(({ address }) => address)),
  );
  const others = endpoints.filter((endpoint) => endpoint.port !== port || !own.has(endpoint.host));
  if (others.length < endpoints.length) log.error({ port }, "Ignored this proxy's own address in the endpoints file");
  return others;
}

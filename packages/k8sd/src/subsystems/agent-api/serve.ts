import type { TLSSocket } from "node:tls";
import { isDeepStrictEqual } from "node:util";
import { splitHostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Logger } from "pino";
import { globalAddresses } from "../../core/config/choose-node-address.ts";
import { listenTls } from "../../core/http/listeners.ts";
import { type Controller, runController } from "../../core/operations/controller.ts";
import { readFacts } from "../../core/pki/certificate-facts.ts";
import { renewalTime } from "../../core/pki/lifetimes.ts";
import { altNames, type SubjectAltNames } from "../../core/pki/name-encoding.ts";
import { createAgentCalls } from "./calls.ts";
import { issueServerPair } from "./client-certificates.ts";
import { createAgentGrpc } from "./grpc.ts";
import { createAgentMetrics } from "./metrics.ts";
import { createAgentRest } from "./rest.ts";
import { type AgentServiceDeps, createAgentService } from "./service.ts";
import type { AgentApiAuthority, AgentApiSettings } from "./store.ts";

export interface AgentServerDeps extends AgentServiceDeps {
  readonly log: Logger;
}

export interface AgentServer {
  /** `ip:port` */
  readonly address: string;
  close(deadlineMs: number): Promise<void>;
}

/** Time for a client without a valid certificate. */
const strangerMs = 10_000;

/** How often the server's certificate is compared with the machine's addresses. */
const namesMs = 60_000;

/** Serves the agent API: REST and gRPC on one port. Loaded only when the API is switched on. */
export async function serveAgentApi(
  { address }: Pick<AgentApiSettings, "address">,
  authority: AgentApiAuthority,
  deps: AgentServerDeps,
): Promise<AgentServer> {
  const target = splitHostPort(address);
  if (target === undefined) {
    throw new AppError("invalid", `cannot listen on ${JSON.stringify(address)}: it is not an address with a port`, {
      field: "address",
      remedy: "Use ADDRESS:PORT, or :PORT for all addresses.",
    });
  }
  const { host, log, now } = deps;
  const closing = new AbortController();
  const service = createAgentService(deps);
  const metrics = createAgentMetrics();
  const call = createAgentCalls({ service, metrics, log });
  const grpc = createAgentGrpc(call, closing.signal);
  const rest = createAgentRest({
    call,
    metrics: async () => metrics.text(await service.facts(closing.signal)),
    closing: closing.signal,
  });

  const names = (): SubjectAltNames => {
    // Everybody can read the certificate, so it does not tell the addresses of VPNs and Pods.
    const own = globalAddresses(host.interfaces().filter((nic) => nic.virtual === undefined));
    return altNames(["localhost", host.hostname], ["127.0.0.1", "::1", ...own.map(({ address: ip }) => ip)]);
  };
  let current = names();
  let pair = issueServerPair(authority, current, new Date(now()));
  const http2 = (socket: TLSSocket): void => {
    // Long enough for the answer that a certificate is needed.
    if (!socket.authorized) setTimeout(() => socket.destroy(), strangerMs).unref();
    grpc.accept(socket);
  };
  const options = { ...target, ...pair, ca: authority.certificate, http2 };
  const listener = await listenTls(options, rest).catch((error: unknown) => {
    metrics[Symbol.dispose]();
    throw error;
  });

  const certificate: Controller = {
    name: "agent-api-certificate",
    reconcile: async () => {
      const found = names();
      const isDue = renewalTime(readFacts(pair.cert, "agent API")).getTime() <= now();
      if (isDue || !isDeepStrictEqual(found, current)) {
        current = found;
        pair = issueServerPair(authority, current, new Date(now()));
        listener.reload(pair);
      }
      return namesMs;
    },
  };
  const loops = [service.watcher, certificate].map((each) => runController(each, log, closing.signal));
  log.info({ address: listener.address }, "Serving the agent API");
  return {
    address: listener.address,
    close: async (deadlineMs) => {
      closing.abort();
      grpc.close(deadlineMs);
      await listener.close(deadlineMs);
      await Promise.all(loops);
      metrics[Symbol.dispose]();
    },
  };
}

import type { X509Certificate } from "node:crypto";
import type { JsonValue } from "@bufbuild/protobuf";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Logger } from "pino";
import { clientOf } from "./client-certificates.ts";
import { agentMethod, normalize } from "./descriptors.ts";
import { type AgentError, toAgentError } from "./errors.ts";
import { type AgentMethodName, type AgentRole, agentMethods } from "./methods.ts";
import type { AgentMetrics } from "./metrics.ts";
import type { AgentService } from "./service.ts";

export interface Incoming {
  /** The client's certificate, if the authority has signed it. */
  readonly certificate: X509Certificate | undefined;
  readonly source: string;
  readonly requestId: string;
  readonly signal: AbortSignal;
  readonly transport: "grpc" | "rest";
  readonly body: () => Promise<string>;
}

export type Outcome = { readonly answer: JsonValue } | { readonly error: AgentError };

export interface AgentCallsDeps {
  readonly service: AgentService;
  readonly metrics: AgentMetrics;
  readonly log: Logger;
}

/** @returns the client's name. @throws when it may not do what needs this role */
export function authorize(certificate: X509Certificate | undefined, role: AgentRole): string {
  const client = certificate && clientOf(certificate);
  if (client === undefined) {
    throw new AppError("unauthorized", "a client certificate is needed", {
      remedy: "'k8s agent-api credentials NAME' creates one on the node.",
    });
  }
  if (role === "admin" && client.role !== "admin") {
    throw new AppError("forbidden", `${client.name} may only read`, { remedy: "Use the certificate of an admin." });
  }
  return client.name;
}

/** Runs a call of either transport: checks the client, counts the call and converts errors. */
export function createAgentCalls({ service, metrics, log }: AgentCallsDeps) {
  return async (name: AgentMethodName, incoming: Incoming): Promise<Outcome> => {
    const { role, http } = agentMethods[name];
    const { source, requestId, signal, transport } = incoming;
    const began = performance.now();
    const outcome = await (async (): Promise<Outcome> => {
      const actor = `agent API: ${authorize(incoming.certificate, role)}`;
      const call = { caller: { actor, source }, requestId, signal, body: await incoming.body() };
      return { answer: normalize(agentMethod(name).output, await service.methods[name](call)) };
    })().catch((error: unknown) => {
      const failed = toAgentError(error, requestId);
      if (failed.unexpected) log.error({ err: error, requestId }, "Unexpected error");
      return { error: failed };
    });
    const code = "error" in outcome ? outcome.error.code : 0;
    const seconds = (performance.now() - began) / 1000;
    const [method, path] = http;
    metrics.observe({ method, path, code, seconds, grpc: transport === "grpc" ? name : undefined });
    return outcome;
  };
}

export type AgentCalls = ReturnType<typeof createAgentCalls>;

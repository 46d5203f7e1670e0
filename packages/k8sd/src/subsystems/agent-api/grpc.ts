import { randomUUID, X509Certificate } from "node:crypto";
import type { Duplex } from "node:stream";
import type { DescService, JsonObject, JsonValue } from "@bufbuild/protobuf";
import {
  type handleUnaryCall,
  Server,
  ServerCredentials,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServiceDefinition,
  type UntypedServiceImplementation,
} from "@grpc/grpc-js";
import { bounds } from "@k8sd/api-types";
import { type AgentCalls, authorize } from "./calls.ts";
import { agentService, definitionOf, reflectionServices } from "./descriptors.ts";
import { toAgentError } from "./errors.ts";
import { type AgentMethodName, agentMethods } from "./methods.ts";
import { callMs } from "./rest.ts";

export interface AgentGrpc {
  /** Takes a connection whose TLS handshake is done. */
  accept(connection: Duplex): void;
  /** Ends the connections when their calls have ended, at the latest after this time. */
  close(graceMs: number): void;
}

/** Serves the agent API over gRPC, and describes itself to clients such as grpcurl. */
export function createAgentGrpc(call: AgentCalls, closing: AbortSignal): AgentGrpc {
  const server = new Server({
    "grpc.max_receive_message_length": bounds.bodyBytes,
    "grpc.max_concurrent_streams": 100,
    "grpc.enable_channelz": 0,
    // Clients that vanish without a word would keep their connections for ever.
    "grpc.keepalive_time_ms": 60_000,
    "grpc.keepalive_timeout_ms": 20_000,
    "grpc.max_connection_idle_ms": 300_000,
  });

  const unary =
    (name: AgentMethodName): handleUnaryCall<JsonValue, JsonValue> =>
    (request, callback) => {
      const cancelled = new AbortController();
      request.on("cancelled", () => cancelled.abort());
      const incoming = {
        certificate: certificateOf(request),
        source: request.getPeer(),
        requestId: randomUUID(),
        signal: AbortSignal.any([cancelled.signal, closing, AbortSignal.timeout(callMs)]),
        transport: "grpc" as const,
        body: async () => JSON.stringify(request.request),
      };
      void call(name, incoming).then((outcome) => {
        if ("answer" in outcome) callback(null, outcome.answer);
        else callback({ code: outcome.error.code, details: outcome.error.message });
      });
    };

  const methods = Object.fromEntries(
    (Object.keys(agentMethods) as AgentMethodName[]).map((name) => [name, unary(name)]),
  );
  server.addService(definitionsOf(agentService), methods satisfies UntypedServiceImplementation);

  async function serveReflection(stream: ServerDuplexStream<JsonObject, JsonObject>): Promise<void> {
    try {
      authorize(certificateOf(stream), "viewer");
      // Loaded on demand, because fleet managers do not use reflection.
      const { reflect } = await import("./reflection.ts");
      stream.on("data", (request: JsonObject) => stream.write(reflect(request)));
      stream.on("end", () => stream.end());
    } catch (error) {
      const { code, message } = toAgentError(error, "");
      stream.emit("error", { code, details: message });
    }
  }
  for (const service of reflectionServices) {
    server.addService(definitionsOf(service), { ServerReflectionInfo: serveReflection });
  }

  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
  return {
    accept: (connection) => injector.injectConnection(connection),
    close: (graceMs) => {
      injector.drain(graceMs);
      injector.destroy();
    },
  };
}

/** The client's certificate, if the authority has signed it. */
function certificateOf(call: Pick<ServerUnaryCall<unknown, unknown>, "getAuthContext">): X509Certificate | undefined {
  const raw = call.getAuthContext().sslPeerCertificate?.raw;
  return raw === undefined ? undefined : new X509Certificate(raw);
}

function definitionsOf(service: DescService): ServiceDefinition {
  return Object.fromEntries(service.methods.map((method) => [method.name, definitionOf(method)]));
}

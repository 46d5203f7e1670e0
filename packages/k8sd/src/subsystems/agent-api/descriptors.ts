import {
  createFileRegistry,
  type DescMessage,
  type DescMethod,
  type DescService,
  fromBinary,
  fromJson,
  type JsonValue,
  toBinary,
  toJson,
} from "@bufbuild/protobuf";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import type { MethodDefinition } from "@grpc/grpc-js";
import compiled from "../../gen/descriptors.json" with { type: "json" };
import type { AgentMethodName } from "./methods.ts";

/** proto/agent/v1alpha1/agent.proto, its import, and gRPC's reflection services. */
export const descriptors = createFileRegistry(fromJson(FileDescriptorSetSchema, compiled as JsonValue));

export const agentService = serviceNamed("agent.v1alpha1.AgentAPI");

/** Both have the same messages. Clients ask for the newer package first, and older clients only know the other. */
export const reflectionServices = ["v1", "v1alpha"].map((version) =>
  serviceNamed(`grpc.reflection.${version}.ServerReflection`),
);

function serviceNamed(name: string): DescService {
  const service = descriptors.getService(name);
  if (service === undefined) throw new Error(`no .proto file declares the service ${name}`);
  return service;
}

export function agentMethod(name: AgentMethodName): DescMethod {
  const method = agentService.methods.find((each) => each.name === name);
  if (method === undefined) throw new Error(`agent.proto does not declare the method ${name}`);
  return method;
}

/** Leaves out what the message's bytes would leave out, and orders the keys. */
export function normalize(message: DescMessage, json: JsonValue): JsonValue {
  return toJson(message, fromJson(message, json));
}

/** Describes a method to grpc-js, with messages in their JSON form. */
export function definitionOf(method: DescMethod): MethodDefinition<JsonValue, JsonValue> {
  const encoder = (message: DescMessage) => (json: JsonValue) =>
    Buffer.from(toBinary(message, fromJson(message, json)));
  const decoder = (message: DescMessage) => (bytes: Buffer) => toJson(message, fromBinary(message, bytes));
  return {
    path: `/${method.parent.typeName}/${method.name}`,
    requestStream: method.proto.clientStreaming,
    responseStream: method.proto.serverStreaming,
    requestSerialize: encoder(method.input),
    requestDeserialize: decoder(method.input),
    responseSerialize: encoder(method.output),
    responseDeserialize: decoder(method.output),
  };
}

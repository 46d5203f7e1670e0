import { toBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema, file_google_protobuf_timestamp } from "@bufbuild/protobuf/wkt";
import { agentProto } from "./methods.ts";
import { describeFile, type ProtoFile } from "./proto-file.ts";

const method = "ServerReflectionInfo";

/** gRPC's reflection service. Clients ask for the newer package first, and older ones only know the other. */
const reflectionOf = (name: "grpc.reflection.v1" | "grpc.reflection.v1alpha"): ProtoFile => ({
  name: `${name.replaceAll(".", "/")}/reflection.proto`,
  package: name,
  service: "ServerReflection",
  methods: { [method]: { request: "ServerReflectionRequest", response: "ServerReflectionResponse", streams: true } },
  messages: {
    ServerReflectionRequest: {
      host: "string",
      file_by_filename: "optional string = 3",
      file_containing_symbol: "optional string = 4",
      file_containing_extension: "optional ExtensionRequest = 5",
      all_extension_numbers_of_type: "optional string = 6",
      list_services: "optional string = 7",
    },
    ExtensionRequest: { containing_type: "string", extension_number: "int32" },
    ServerReflectionResponse: {
      valid_host: "string",
      original_request: "ServerReflectionRequest",
      file_descriptor_response: "FileDescriptorResponse = 4",
      list_services_response: "ListServiceResponse = 6",
      error_response: "ErrorResponse = 7",
    },
    FileDescriptorResponse: { file_descriptor_proto: "repeated bytes" },
    ListServiceResponse: { service: "repeated ServiceResponse" },
    ServiceResponse: { name: "string" },
    ErrorResponse: { error_code: "int32", error_message: "string" },
  },
});

export const reflectionProtos = [reflectionOf("grpc.reflection.v1"), reflectionOf("grpc.reflection.v1alpha")] as const;

const protos = [agentProto, ...reflectionProtos];
const notFound = 5;

/** The descriptor of each file, in base64 as JSON has bytes. */
const files = new Map(
  [...protos.map(describeFile), file_google_protobuf_timestamp.proto].map((file) => [
    file.name,
    Buffer.from(toBinary(FileDescriptorProtoSchema, file)).toString("base64"),
  ]),
);

/** The file that declares a service, a method, a message or an enum. */
function fileOfSymbol(symbol: string): string | undefined {
  if (symbol === "google.protobuf.Timestamp") return file_google_protobuf_timestamp.proto.name;
  return protos.find((proto) => {
    const { messages, enums = {}, methods, service } = proto;
    const names = [service, ...Object.keys(methods).map((name) => `${service}.${name}`)];
    return [...names, ...Object.keys(messages), ...Object.keys(enums)].some(
      (name) => `${proto.package}.${name}` === symbol,
    );
  })?.name;
}

/** Answers a client that asks which services there are and how they are called. */
export function reflect(request: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  const common = { original_request: request };
  const fileAnswer = (name: string | undefined, asked: unknown) => {
    const file = name === undefined ? undefined : files.get(name);
    return file === undefined
      ? { ...common, error_response: { error_code: notFound, error_message: `${String(asked)} is not known` } }
      : { ...common, file_descriptor_response: { file_descriptor_proto: [file] } };
  };
  const { file_by_filename: byName, file_containing_symbol: symbol, list_services: list } = request;
  if (list !== undefined) {
    const service = protos.map((proto) => ({ name: `${proto.package}.${proto.service}` }));
    return { ...common, list_services_response: { service } };
  }
  if (typeof byName === "string") return fileAnswer(byName, byName);
  return fileAnswer(typeof symbol === "string" ? fileOfSymbol(symbol) : undefined, symbol ?? "the extension");
}

import { type JsonObject, toBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { ReflectionV1Implementation } from "@grpc/reflection/build/src/implementations/reflection-v1.js";
import { descriptors } from "./descriptors.ts";

const fileDescriptorProtos = [...descriptors.files].map(({ proto }) =>
  Buffer.from(toBinary(FileDescriptorProtoSchema, proto)),
);

/** The library's ReflectionService wraps this class, but reads .proto files from its package, which the bundle does not have. */
const reflection = new ReflectionV1Implementation({
  all: { format: "Protocol Buffer 3 EnumDescriptorProto", type: {}, fileDescriptorProtos },
});

/** Responds to a client that asks for the services and their messages. Both messages are in their JSON form. */
export function reflect(request: JsonObject): JsonObject {
  const messageRequest = Object.keys(request).find((field) => field !== "host");
  const { fileDescriptorResponse, ...rest } = reflection.handleServerReflectionRequest({
    host: "",
    ...request,
    ...({ messageRequest } as object),
  });
  const files = fileDescriptorResponse?.fileDescriptorProto?.map((file) => Buffer.from(file).toString("base64"));
  return {
    ...(rest as JsonObject),
    originalRequest: request,
    ...(files && { fileDescriptorResponse: { fileDescriptorProto: files } }),
  };
}

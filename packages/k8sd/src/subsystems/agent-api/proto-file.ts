import {
  create,
  createFileRegistry,
  type DescMessage,
  type FileRegistry,
  fromBinary,
  fromJson,
  type JsonValue,
  type MessageInitShape,
  toBinary,
  toJson,
} from "@bufbuild/protobuf";
import {
  type DescriptorProtoSchema,
  type FieldDescriptorProtoSchema,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  file_google_protobuf_timestamp,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
} from "@bufbuild/protobuf/wkt";

/**
 * The fields of a message with their types: `string`, `repeated string`, `optional bool`, `map`, or the name of a message. A
 * field's number is its place, counted from 1, unless the type ends with one: `string = 3`.
 */
export type Fields = Readonly<Record<string, string>>;

/** A .proto file as data. */
export interface ProtoFile {
  readonly name: string;
  readonly package: string;
  readonly messages: Readonly<Record<string, Fields>>;
  /** Values by their place, from 0. */
  readonly enums?: Readonly<Record<string, readonly string[]>>;
  readonly service: string;
  readonly methods: Readonly<Record<string, Method>>;
}

interface Method {
  readonly request: string;
  readonly response: string;
  readonly streams?: boolean;
}

/** Converts between a message's bytes and its JSON form. */
export interface Codec {
  decode(bytes: Uint8Array): JsonValue;
  encode(json: JsonValue): Buffer;
  /** Leaves out what the bytes would leave out, and orders the keys. */
  normalize(json: JsonValue): JsonValue;
}

const scalars: Readonly<Record<string, Type>> = {
  string: Type.STRING,
  bool: Type.BOOL,
  int32: Type.INT32,
  int64: Type.INT64,
  bytes: Type.BYTES,
};

type MessageInit = MessageInitShape<typeof DescriptorProtoSchema>;
type FieldInit = MessageInitShape<typeof FieldDescriptorProtoSchema>;

/** The descriptor that clients need to call a service without its .proto file. */
export function describeFile(file: ProtoFile): FileDescriptorProto {
  const typeOf = (name: string): Pick<FieldInit, "type" | "typeName"> => {
    if (name === "timestamp") return { type: Type.MESSAGE, typeName: ".google.protobuf.Timestamp" };
    const scalar = scalars[name];
    if (scalar !== undefined) return { type: scalar };
    const isEnum = file.enums !== undefined && Object.hasOwn(file.enums, name);
    return { type: isEnum ? Type.ENUM : Type.MESSAGE, typeName: `.${file.package}.${name}` };
  };

  function messageOf([name, fields]: readonly [string, Fields]): MessageInit {
    const nestedType: MessageInit[] = [];
    const oneofDecl: { name: string }[] = [];
    const field = Object.entries(fields).map(([key, text], index): FieldInit => {
      const [, modifier, type = "", number] = /^(?:(repeated|optional) )?(\w+)(?: = (\d+))?$/.exec(text) ?? [];
      const common = { name: key, jsonName: key, number: number === undefined ? index + 1 : Number(number) };
      if (type === "map") {
        const entry = `${key.charAt(0).toUpperCase()}${key.slice(1)}Entry`;
        const part = (half: string, at: number): FieldInit => ({
          ...{ name: half, jsonName: half, number: at, label: Label.OPTIONAL, type: Type.STRING },
        });
        nestedType.push({ name: entry, field: [part("key", 1), part("value", 2)], options: { mapEntry: true } });
        const typeName = `.${file.package}.${name}.${entry}`;
        return { ...common, label: Label.REPEATED, type: Type.MESSAGE, typeName };
      }
      if (modifier === "repeated") return { ...common, label: Label.REPEATED, ...typeOf(type) };
      if (modifier === undefined) return { ...common, label: Label.OPTIONAL, ...typeOf(type) };
      oneofDecl.push({ name: `_${key}` });
      const presence = { proto3Optional: true, oneofIndex: oneofDecl.length - 1 };
      return { ...common, label: Label.OPTIONAL, ...typeOf(type), ...presence };
    });
    return { name, field, nestedType, oneofDecl };
  }

  const fullName = (message: string) => `.${file.package}.${message}`;
  return create(FileDescriptorProtoSchema, {
    name: file.name,
    package: file.package,
    syntax: "proto3",
    dependency: [file_google_protobuf_timestamp.proto.name],
    messageType: Object.entries(file.messages).map(messageOf),
    enumType: Object.entries(file.enums ?? {}).map(([name, values]) => ({
      name,
      value: values.map((value, number) => ({ name: value, number })),
    })),
    service: [
      {
        name: file.service,
        method: Object.entries(file.methods).map(([name, { request, response, streams = false }]) => ({
          ...{ name, inputType: fullName(request), outputType: fullName(response) },
          ...{ clientStreaming: streams, serverStreaming: streams },
        })),
      },
    ],
  });
}

/** Returns the codecs of a file's messages. */
export function codecsOf(file: ProtoFile): (message: string) => Codec {
  const registry = createFileRegistry(describeFile(file), () => file_google_protobuf_timestamp);
  const known = new Map<string, Codec>();
  return (message) => {
    const found = known.get(message) ?? codecOf(messageIn(registry, `${file.package}.${message}`));
    known.set(message, found);
    return found;
  };
}

function messageIn(registry: FileRegistry, name: string): DescMessage {
  const found = registry.getMessage(name);
  if (found === undefined) throw new Error(`no message ${name} is described`);
  return found;
}

function codecOf(message: DescMessage): Codec {
  return {
    decode: (bytes) => toJson(message, fromBinary(message, bytes)),
    encode: (json) => Buffer.from(toBinary(message, fromJson(message, json))),
    normalize: (json) => toJson(message, fromJson(message, json)),
  };
}

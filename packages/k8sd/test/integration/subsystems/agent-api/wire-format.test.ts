import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { fromBinary, type JsonObject } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  type FieldDescriptorProto,
  FieldDescriptorProto_Label,
  FieldDescriptorProto_Type,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
} from "@bufbuild/protobuf/wkt";
import { execa } from "execa";
import { describe, expect, test } from "vitest";
import compiled from "../../../../src/gen/descriptors.json" with { type: "json" };
import {
  agentMethod,
  agentService,
  definitionOf,
  normalize,
} from "../../../../src/subsystems/agent-api/descriptors.ts";
import { agentMethods } from "../../../../src/subsystems/agent-api/methods.ts";
import { reflect } from "../../../../src/subsystems/agent-api/reflection.ts";

function fieldLine({ number, label, proto3Optional, type, typeName, name, jsonName }: FieldDescriptorProto): string {
  const modifier = label === FieldDescriptorProto_Label.REPEATED ? "repeated " : proto3Optional ? "optional " : "";
  return `  ${number} ${modifier}${typeName || FieldDescriptorProto_Type[type].toLowerCase()} ${name}, JSON ${jsonName}`;
}

function messageLines(message: DescriptorProto, parent = ""): readonly string[] {
  return [
    `message ${parent}${message.name}${message.options?.mapEntry ? " (map entry)" : ""}`,
    ...message.field.map(fieldLine),
    ...message.nestedType.flatMap((nested) => messageLines(nested, `${message.name}.`)),
  ];
}

/** A file in the form of released-wire-format.txt. */
function linesOf(file: FileDescriptorProto): readonly string[] {
  const stream = (isStream: boolean) => (isStream ? "stream " : "");
  return [
    `${file.syntax} ${file.name} ${file.package}`,
    ...file.messageType.flatMap((message) => messageLines(message)),
    ...file.enumType.flatMap(({ name, value }) => [
      `enum ${name}`,
      ...value.map((each) => `  ${each.number} ${each.name}`),
    ]),
    ...file.service.flatMap(({ name, method }) => [
      `service ${name}`,
      ...method.map(
        (each) =>
          `  ${each.name}(${stream(each.clientStreaming)}${each.inputType}) ${stream(each.serverStreaming)}${each.outputType}`,
      ),
    ]),
  ];
}

/** Prefixes each member with its declaration, so that additions and another order do not matter. */
function qualified(lines: readonly string[]): readonly string[] {
  let declaration = "";
  return lines.map((line) => {
    if (!line.startsWith(" ")) declaration = line;
    return line === declaration ? line : declaration + line;
  });
}

function reflectedFiles(request: JsonObject): readonly FileDescriptorProto[] {
  const { fileDescriptorProto } = reflect(request).fileDescriptorResponse as { fileDescriptorProto: string[] };
  return fileDescriptorProto.map((file) => fromBinary(FileDescriptorProtoSchema, Buffer.from(file, "base64")));
}

describe("agent.proto", () => {
  test.each([
    ["is served", () => [agentService.file.proto]],
    ["reflection describes it", () => reflectedFiles({ fileContainingSymbol: agentService.typeName })],
  ])("keeps every released field, value and method as it %s", async (_how, files) => {
    const released = await readFile(join(import.meta.dirname, "released-wire-format.txt"), "utf8");
    const current = qualified(files().flatMap(linesOf));
    expect(qualified(released.trimEnd().split("\n")).filter((line) => !current.includes(line))).toEqual([]);
  });

  test("is compiled into descriptors.json; run 'pnpm generate' after a change", async () => {
    const cwd = join(import.meta.dirname, "../../../..");
    const args = ["build", "--as-file-descriptor-set", "--exclude-source-info", "-o", "-#format=json"];
    const { stdout } = await execa("buf", args, { cwd, preferLocal: true, localDir: cwd, timeout: 120_000 });
    expect(compiled).toEqual(JSON.parse(stdout));
  });

  test("declares exactly the methods that have a role and a REST path", () => {
    expect(agentService.methods.map(({ name }) => name).sort()).toEqual(Object.keys(agentMethods).sort());
  });

  test("encodes fields by their numbers", () => {
    const { responseSerialize } = definitionOf(agentMethod("AuditHistory"));
    const bytes = responseSerialize({ operations: [{ Status: "Failed", currentVersion: "v1" }] });
    expect(bytes).toEqual(Buffer.from([0x0a, 12, 0x12, 6, ...Buffer.from("Failed"), 0x3a, 2, ...Buffer.from("v1")]));
  });

  test("keeps a false disableWorkloads, and leaves out other empty values", () => {
    const { requestSerialize, requestDeserialize } = definitionOf(agentMethod("PatchCluster"));
    const request = { kind: "", spec: { version: "", disableWorkloads: false } };
    expect(requestDeserialize(requestSerialize(request))).toEqual({ spec: { disableWorkloads: false } });
  });

  test("has the JSON form of protobuf", () => {
    const conditions = [{ type: "NodeReady", status: "True", lastTransitionTime: "2026-08-21T10:00:00.250Z" }];
    const cluster = { status: { phase: "Provisioned", unschedulable: false, conditions } };
    expect(normalize(agentMethod("GetCluster").output, cluster)).toEqual({
      status: { phase: "Provisioned", conditions },
    });
    const certificates = { CertsInfo: [{ name: "apiserver", remainingDaysToExpire: "364" }] };
    expect(normalize(agentMethod("GetCerts").output, certificates)).toEqual(certificates);
    const creation = { metadata: { team: "storage" } };
    expect(normalize(agentMethod("CreateCluster").input, creation)).toEqual(creation);
  });
});

describe("reflect", () => {
  test("lists the services", () => {
    expect(reflect({ listServices: "" }).listServicesResponse).toEqual({
      service: [
        { name: "agent.v1alpha1.AgentAPI" },
        { name: "grpc.reflection.v1.ServerReflection" },
        { name: "grpc.reflection.v1alpha.ServerReflection" },
      ],
    });
  });

  test.each([
    [{ fileContainingSymbol: "agent.v1alpha1.Cluster" }, "agent/v1alpha1/agent.proto"],
    [{ fileContainingSymbol: "agent.v1alpha1.AgentAPI.GetCluster" }, "agent/v1alpha1/agent.proto"],
    [{ fileContainingSymbol: "grpc.reflection.v1.ServerReflection" }, "grpc/reflection/v1/reflection.proto"],
    [{ host: "n1", fileByFilename: "google/protobuf/timestamp.proto" }, "google/protobuf/timestamp.proto"],
  ])("finds the file for %j", (request, name) => {
    expect(reflectedFiles(request)[0]?.name).toBe(name);
  });

  test("reports an unknown symbol", () => {
    expect(reflect({ fileContainingSymbol: "agent.v1alpha1.Nothing" })).toMatchObject({
      errorResponse: { errorCode: 5 },
    });
  });
});

import { describe, expect, test } from "vitest";
import { agentProto } from "../../../../src/subsystems/agent-api/methods.ts";
import { codecsOf, describeFile } from "../../../../src/subsystems/agent-api/proto-file.ts";
import { reflect } from "../../../../src/subsystems/agent-api/reflection.ts";

const codecs = codecsOf(agentProto);

describe("the wire format", () => {
  test("numbers fields by their place", () => {
    const bytes = codecs("Operations").encode({ Status: "Failed", currentVersion: "v1" });
    expect(bytes).toEqual(Buffer.from([0x12, 6, ...Buffer.from("Failed"), 0x3a, 2, ...Buffer.from("v1")]));
  });

  test("keeps a false disableWorkloads, and leaves out other empty values", () => {
    const { decode, encode } = codecs("PatchClusterRequest");
    const request = { kind: "", spec: { version: "", disableWorkloads: false } };
    expect(decode(encode(request))).toEqual({ spec: { disableWorkloads: false } });
  });

  test("has the JSON form of protobuf", () => {
    const condition = { type: "NodeReady", status: "True", lastTransitionTime: "2026-08-21T10:00:00.250Z" };
    const cluster = { status: { phase: "Provisioned", unschedulable: false, conditions: [condition] } };
    expect(codecs("Cluster").normalize(cluster)).toEqual({ status: { phase: "Provisioned", conditions: [condition] } });
    const certificates = { CertsInfo: [{ name: "apiserver", remainingDaysToExpire: "364" }] };
    expect(codecs("ClusterCertificatesResponse").normalize(certificates)).toEqual(certificates);
  });

  test("carries maps", () => {
    const request = { metadata: { team: "storage" } };
    expect(codecs("CreateClusterRequest").normalize(request)).toEqual(request);
  });
});

describe("reflection", () => {
  test("lists the services", () => {
    expect(reflect({ list_services: "" })).toMatchObject({
      list_services_response: {
        service: [
          { name: "agent.v1alpha1.AgentAPI" },
          { name: "grpc.reflection.v1.ServerReflection" },
          { name: "grpc.reflection.v1alpha.ServerReflection" },
        ],
      },
    });
  });

  test.each(["agent.v1alpha1.AgentAPI", "agent.v1alpha1.Cluster", "agent.v1alpha1.AgentAPI.GetCluster"])(
    "finds the file of %s",
    (symbol) => {
      const answer = reflect({ file_containing_symbol: symbol });
      expect(answer).toMatchObject({ file_descriptor_response: { file_descriptor_proto: [expect.any(String)] } });
    },
  );

  test("finds the file that the API's own one imports", () => {
    const [dependency = ""] = describeFile(agentProto).dependency;
    expect(reflect({ file_by_filename: dependency })).toHaveProperty("file_descriptor_response");
  });

  test("says what it does not know", () => {
    const answer = reflect({ file_containing_symbol: "agent.v1alpha1.Nothing" });
    expect(answer).toMatchObject({ error_response: { error_code: 5 } });
  });
});

import { describe, expect, test } from "vitest";
import { nameServersNotice } from "../../../../../src/subsystems/network/probe/name-servers.ts";

describe("name servers of Pods", () => {
  const machine = ["10.0.0.53", "10.0.0.54"];

  test("are not reported while a name server of the machine answers", () => {
    expect(nameServersNotice({ cluster: undefined, machine }, ["10.0.0.53"])).toBeUndefined();
    expect(nameServersNotice({ cluster: undefined, machine: [] }, [])).toBeUndefined();
  });

  test("are a note when none answers, because a machine without a network is ready too", () => {
    expect(nameServersNotice({ cluster: undefined, machine }, machine)).toMatchObject({
      reason: "NoNameServer",
      harmless: true,
      message: expect.stringContaining("10.0.0.53, 10.0.0.54"),
    });
  });

  test("are a note when the cluster's DNS does not answer, because it is installed on a ready node", () => {
    expect(nameServersNotice({ cluster: "10.152.183.10", machine }, ["10.152.183.10"])).toMatchObject({
      reason: "NoClusterDNS",
      harmless: true,
    });
  });
});

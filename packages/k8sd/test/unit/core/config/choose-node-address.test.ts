import { describe, expect, test } from "vitest";
import { choiceNotes, nodeIps, parseAddress } from "../../../../src/core/config/choose-node-address.ts";
import { cleanHostname } from "../../../../src/core/config/hostname.ts";
import type { NetworkInterface } from "../../../../src/core/host/host.ts";

const v4 = (address: string, internal = false) => ({ address, family: 4 as const, prefix: 24, internal });
const v6 = (address: string, internal = false) => ({ address, family: 6 as const, prefix: 64, internal });
const interfaces: readonly NetworkInterface[] = [
  { name: "lo", addresses: [v4("127.0.0.1", true), v6("::1", true)] },
  { name: "cni0", addresses: [v4("10.1.0.1")] },
  { name: "eth0", addresses: [v6("fe80::1"), v4("10.0.0.5"), v6("2001:db8::5")] },
  { name: "eth1", addresses: [v4("192.168.1.5")] },
];

describe("--address", () => {
  test.each([
    ["", "10.0.0.5:6400"],
    ["10.0.0.5", "10.0.0.5:6400"],
    ["10.0.0.0/24", "10.0.0.5:6400"],
    ["192.168.0.0/16", "192.168.1.5:6400"],
    ["10.0.0.5:2380", "10.0.0.5:2380"],
    ["10.0.0.0/24:2380", "10.0.0.5:2380"],
    [":2380", "10.0.0.5:2380"],
    ["[2001:db8::/32]:8080", "[2001:db8::5]:8080"],
    ["2001:db8::/32", "[2001:db8::5]:6400"],
    ["2001:db8::5", "[2001:db8::5]:6400"],
    ["[2001:db8::5]", "[2001:db8::5]:6400"],
    ["2001:DB8:0::5", "[2001:db8::5]:6400"],
    ["[2001:0db8:0:0::5]:2380", "[2001:db8::5]:2380"],
  ])("%j is %s", (text, expected) => {
    expect(parseAddress(text, interfaces).text).toBe(expected);
  });

  test.each([
    ["172.16.0.0/12", 'could not find a matching address for CIDR "172.16.0.0/12"'],
    ["127.0.0.0/8", 'could not find a matching address for CIDR "127.0.0.0/8"'],
    ["10.0.0.0/99", 'could not find a matching address for CIDR "10.0.0.0/99"'],
    ["10.0.0.5:65536", "invalid port number 65536"],
    ["10.0.0.5:-1", "invalid port number -1"],
    ["10.0.0.5:0", "invalid port number 0"],
    [":0", "invalid port number 0"],
    ["10.0.0.5:http", "invalid port number http"],
    ["node.example.com", 'failed to parse node IP address "node.example.com"'],
  ])("rejects %j", (text, message) => {
    expect(() => parseAddress(text, interfaces)).toThrow(
      expect.objectContaining({ kind: "invalid", field: "address", message: expect.stringContaining(message) }),
    );
  });

  test("fails without a usable interface", () => {
    expect(() => parseAddress("", interfaces.slice(0, 2))).toThrow("could not find a usable address");
  });
});

describe("without --address", () => {
  const vpn: NetworkInterface = { name: "office", virtual: "tunnel", addresses: [v4("10.66.0.2")] };
  const bridge: NetworkInterface = { name: "br-4f1c", virtual: "bridge", addresses: [v4("172.18.0.1")] };

  test("skips bridges and tunnels, whatever their names", () => {
    expect(parseAddress("", [bridge, vpn, ...interfaces]).ip).toBe("10.0.0.5");
    expect(choiceNotes("", "10.0.0.5", [bridge, vpn, ...interfaces.slice(0, 3)])).toEqual([]);
  });

  test("names them when the machine has nothing else", () => {
    expect(() => parseAddress("", [bridge, vpn])).toThrow(
      expect.objectContaining({
        message: expect.stringContaining("could not find a usable address on any network interface"),
        remedy: expect.stringContaining("--address: 172.18.0.1 (br-4f1c), 10.66.0.2 (office)."),
      }),
    );
    expect(parseAddress("10.66.0.2", [bridge, vpn]).ip).toBe("10.66.0.2");
  });

  test("prefers the address that reaches the cluster, unless it is in a tunnel", () => {
    expect(parseAddress("", interfaces, "192.168.1.5").ip).toBe("192.168.1.5");
    expect(parseAddress(":7400", interfaces, "192.168.1.5").text).toBe("192.168.1.5:7400");
    expect(parseAddress("", [vpn, ...interfaces], "10.66.0.2").ip).toBe("10.0.0.5");
    expect(parseAddress("10.0.0.5", interfaces, "192.168.1.5").ip).toBe("10.0.0.5");
  });

  test("names the other addresses of the same family", () => {
    expect(choiceNotes("", "10.0.0.5", interfaces)).toEqual([
      "the node's address is 10.0.0.5; this machine also has 192.168.1.5 (eth1): choose with --address, or later with 'k8s set-address'",
    ]);
    expect(choiceNotes("10.0.0.0/24", "10.0.0.5", interfaces)).toEqual([]);
    expect(choiceNotes("", "2001:db8::5", interfaces)).toEqual([]);
  });
});

describe("addresses of the node", () => {
  test("are the chosen address and that of the other IP family on the same interface", () => {
    expect(nodeIps("10.0.0.5", interfaces)).toEqual(["10.0.0.5", "2001:db8::5"]);
    expect(nodeIps("2001:0db8::0:5", interfaces)).toEqual(["2001:0db8::0:5", "10.0.0.5"]);
    expect(nodeIps("192.168.1.5", interfaces)).toEqual(["192.168.1.5"]);
  });

  test("have to exist on the host", () => {
    expect(() => nodeIps("10.0.0.6", interfaces)).toThrow("no network interface of this host has it");
  });
});

describe("hostnames", () => {
  test.each([
    ["node-1", "node-1"],
    ["Node-1.Example.COM", "node-1.example.com"],
    ["1", "1"],
    ["0x7f", "0x7f"],
    ["bücher", "xn--bcher-kva"],
    ["BÜCHER.example", "xn--bcher-kva.example"],
  ])("%s becomes %s", (given, expected) => {
    expect(cleanHostname(given)).toBe(expected);
  });

  test("have at most 63 characters, as Kubernetes requires", () => {
    const longest = `${"a".repeat(40)}.${"b".repeat(22)}`;
    expect(cleanHostname(longest)).toBe(longest);
    for (const given of [`${longest}b`, "x".repeat(64), "a.b".repeat(200)]) {
      expect(() => cleanHostname(given)).toThrow(
        expect.objectContaining({
          message: expect.stringMatching(/^invalid hostname .*: it has \d+ characters$/),
          remedy: "Give the node a name of at most 63 characters with --name.",
        }),
      );
    }
  });

  test.each(["", "node.", "no_de", "-node", "node-", "a..b", "no de", "a/b", "a%41", "ü%2e", "ü_a"])(
    "reject %j",
    (given) => {
      expect(() => cleanHostname(given)).toThrow(
        expect.objectContaining({
          kind: "invalid",
          message: expect.stringContaining(`invalid hostname ${JSON.stringify(given)}: `),
        }),
      );
    },
  );
});

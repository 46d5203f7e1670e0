import { expect, test } from "vitest";
import type { NetworkInterface } from "../../../../../src/core/host/host.ts";
import { addressTowards } from "../../../../../src/subsystems/membership/join/address-towards.ts";

const v6 = (address: string, temporary = false) => ({
  address,
  temporary,
  family: 6 as const,
  prefix: 64,
  internal: false,
});
const interfaces: readonly NetworkInterface[] = [
  { name: "eth0", addresses: [v6("fe80::1"), v6("2001:db8:1::5"), v6("2001:db8:2::5"), v6("2001:db8:2::a1b2", true)] },
  { name: "eth1", addresses: [v6("2001:db8:3::a1b2", true)] },
];

test.each([
  ["the lasting address instead of a temporary one of the same network", "2001:db8:2::a1b2", "2001:db8:2::5"],
  ["a temporary address without a lasting one", "2001:db8:3::a1b2", "2001:db8:3::a1b2"],
  ["the kernel's choice between lasting addresses", "2001:db8:1::5", "2001:db8:1::5"],
])("a join takes %s", async (_which, source, expected) => {
  const host = {
    interfaces: () => interfaces,
    run: async () => ({
      exitCode: 0,
      stdout: `2001:db8:9::1 via fe80::9 dev eth0 src ${source} metric 100`,
      stderr: "",
    }),
  };
  expect(await addressTowards(["[2001:db8:9::1]:6400"], host, AbortSignal.timeout(60_000))).toBe(expected);
});

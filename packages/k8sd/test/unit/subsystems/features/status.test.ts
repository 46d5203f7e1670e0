import { expect, test } from "vitest";
import { clusterConfig } from "../../../../src/core/config/types.ts";
import { featureStatuses } from "../../../../src/subsystems/features/status.ts";

const at = Date.parse("2026-01-02T03:04:05Z");
const works = { working: true, message: "enabled at 10.152.183.10", version: "1", at };
const starts = { working: false, message: "not ready: it is starting", version: "1", at };

test.each([
  [true, { dns: works }, { enabled: true, message: works.message, "updated-at": "2026-01-02T03:04:05.000Z" }],
  [true, { dns: starts }, { enabled: false, message: starts.message }],
  [true, {}, { enabled: false, message: "not ready: it is starting" }],
  [true, undefined, { enabled: false, message: "enabled in the configuration; whether it works is not known" }],
  [false, { dns: works }, { enabled: false, message: "disabled" }],
] as const)("the status of DNS when it is enabled (%s) and observed as %j", (enabled, states, expected) => {
  const statuses = featureStatuses(clusterConfig.parse({ dns: { enabled } }), states, 0);
  expect(statuses.dns).toMatchObject(expected);
});

test("the status of the network says when packets are encrypted", () => {
  const message = (network: object) => featureStatuses(clusterConfig.parse({ network }), {}, 0).network.message;
  expect(message({ enabled: true, encryption: "wireguard" })).toBe("enabled, encrypted with WireGuard");
  expect(message({ enabled: true, encryption: "none" })).toBe("enabled");
});

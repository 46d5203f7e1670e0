import { errorText } from "@k8sd/lib/app-error.ts";
import { describe, expect, test } from "vitest";
import { decodeJoinToken, encodeJoinToken } from "../../../../src/core/ledger/join-token.ts";

const fingerprint = "a1".repeat(32);
const base64 = (text: string) => Buffer.from(text).toString("base64");

describe("encoding of join tokens", () => {
  const cases = [
    [
      { role: "control-plane", secret: "0f".repeat(32), fingerprint, addresses: ["10.0.0.1:6400", "[fd00::1]:6400"] },
      `{"secret":"${"0f".repeat(32)}","fingerprint":"${fingerprint}","join_addresses":["10.0.0.1:6400","[fd00::1]:6400"]}`,
    ],
    [
      { role: "worker", secret: `worker::${"0f".repeat(20)}`, fingerprint, addresses: ["10.0.0.1:6400"] },
      `{"token":"","secret":"worker::${"0f".repeat(20)}","join_addresses":["10.0.0.1:6400"],"fingerprint":"${fingerprint}","_":"m!!"}`,
    ],
  ] as const;

  test.each(cases)("for a $role equals the contract byte by byte", (token, json) => {
    const text = encodeJoinToken(token);
    expect(Buffer.from(text, "base64").toString()).toBe(json);
    expect(text).toBe(base64(json));
    expect(decodeJoinToken(`${text}\n`)).toEqual(token);
  });

  test("equals a recorded example", () => {
    expect(
      encodeJoinToken({ role: "worker", secret: "worker::00", fingerprint: "ff", addresses: ["1.2.3.4:6400"] }),
    ).toBe(
      "eyJ0b2tlbiI6IiIsInNlY3JldCI6Indvcmtlcjo6MDAiLCJqb2luX2FkZHJlc3NlcyI6WyIxLjIuMy40OjY0MDAiXSwiZmluZ2VycHJpbnQiOiJmZiIsIl8iOiJtISEifQ==",
    );
  });

  const whole = encodeJoinToken(cases[0][0]);
  test.each([
    ["", "it is empty"],
    ["not base64!", "it is not base64"],
    [whole.slice(0, -20), "a part may be missing"],
    [`${whole.slice(0, 20)}…${whole.slice(20)}`, "it is not base64"],
    [base64("[]"), "it contains no secret"],
    [base64("null"), "its content is not valid"],
    [base64('{"secret":"s","fingerprint":"zz","join_addresses":["a"]}'), "it contains no fingerprint"],
    [base64(`{"secret":"s","fingerprint":"${fingerprint}"}`), "empty list of control plane addresses"],
    [
      base64(`{"secret":"s","fingerprint":"${fingerprint}","join_addresses":[1]}`),
      "its list of control plane addresses is not valid",
    ],
    ["A".repeat(70_000), "it is too long"],
  ])("rejects %j: %s", (text, reason) => {
    expect(() => decodeJoinToken(text)).toThrow(reason);
  });

  test("ignores line breaks and a byte-order mark", () => {
    expect(decodeJoinToken(`\uFFFD\uFFFD${whole}`)).toEqual(cases[0][0]);
    expect(decodeJoinToken(`\uFEFF${whole.replace(/.{76}/g, "$&\r\n")}\n`)).toEqual(cases[0][0]);
  });

  test("rejects a damaged token without quoting its secret", () => {
    const damaged = base64(JSON.stringify({ secret: "worker::5ec3e7" }).replace('"worker', "worker"));
    const refused = (): string => {
      try {
        decodeJoinToken(damaged);
        return "";
      } catch (error) {
        return errorText(error);
      }
    };
    expect(refused()).toMatch(/^cannot read the join token/);
    expect(refused()).not.toMatch(/worker|5ec3e7/);
  });
});

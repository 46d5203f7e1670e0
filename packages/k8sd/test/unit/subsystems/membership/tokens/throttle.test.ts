import { describe, expect, test } from "vitest";
import { createThrottle } from "../../../../../src/subsystems/membership/tokens/throttle.ts";

describe("throttle", () => {
  const options = { burst: 3, refillMs: 1_000, maxSources: 3 };
  function throttle() {
    let now = 0;
    const made = createThrottle(options, () => now);
    return { ...made, pass: (ms: number) => (now += ms), fail: (source: string) => made.failed(source) };
  }

  test("allows a burst, then one attempt per interval", () => {
    const t = throttle();
    for (const expected of [0, 0, 0]) {
      expect(t.wait("10.0.0.1")).toBe(expected);
      t.fail("10.0.0.1");
    }
    expect(t.wait("10.0.0.1")).toBe(1_000);
    expect(t.wait("10.0.0.2")).toBe(0);
    t.pass(999);
    expect(t.wait("10.0.0.1")).toBe(1);
    t.pass(1);
    expect(t.wait("10.0.0.1")).toBe(0);
    t.fail("10.0.0.1");
    expect(t.wait("10.0.0.1")).toBe(1_000);
  });

  test.each([
    ["fd00::1", "fd00::ffff:2", true],
    ["fd00:0:0:1::1", "fd00:0:0:2::1", false],
    ["10.0.0.1", "::ffff:10.0.0.1", true],
    ["fe80::1%eth0", "fe80::2%eth1", true],
  ])("counts %s and %s as one source: %s", (one, other, same) => {
    const t = throttle();
    for (let count = 0; count < 3; count += 1) t.fail(one);
    expect(t.wait(other) > 0).toBe(same);
  });

  test("remembers a limited number of sources and drops the oldest", () => {
    const t = throttle();
    for (let count = 0; count < 3; count += 1) t.fail("10.0.0.1");
    for (const source of ["10.0.0.2", "10.0.0.3"]) t.fail(source);
    expect(t.wait("10.0.0.1")).toBe(1_000);
    t.fail("10.0.0.4");
    expect(t.wait("10.0.0.1")).toBe(0);
  });
});

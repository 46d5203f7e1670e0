import { describe, expect, test } from "vitest";
import { resolveBooleanFlags } from "../../../src/input/go-flags.ts";

const resolve = (...argv: string[]) => resolveBooleanFlags(argv, new Set(["--wait-ready"]), new Set(["kubectl"]));

describe("resolveBooleanFlags", () => {
  test.each([
    ["true", ["status", "--wait-ready"]],
    ["1", ["status", "--wait-ready"]],
    ["F", ["status"]],
    ["false", ["status"]],
  ])("converts --wait-ready=%s", (value, argv) => {
    expect(resolve("status", `--wait-ready=${value}`)).toEqual({ ok: true, argv });
  });

  test("keeps other flags and the arguments of another program", () => {
    const argv = ["--file=true", "kubectl", "--wait-ready=x"];
    expect(resolve(...argv)).toEqual({ ok: true, argv });
    expect(resolve("--", "--wait-ready=x")).toEqual({ ok: true, argv: ["--", "--wait-ready=x"] });
  });

  test("rejects other values with Go's error", () => {
    expect(resolve("--wait-ready=perhaps")).toEqual({
      ok: false,
      message:
        'invalid argument "perhaps" for "--wait-ready" flag: strconv.ParseBool: parsing "perhaps": invalid syntax',
    });
  });
});

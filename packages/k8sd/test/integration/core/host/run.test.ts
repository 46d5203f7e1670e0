import { describe, expect, test } from "vitest";

import { createRun } from "../../../../src/core/host/run.ts";

const run = createRun({ BASE: "base" });
const signal = AbortSignal.timeout(240_000);
const sh = (script: string): string[] => ["sh", "-c", script];

describe("run", () => {
  test("passes arguments, environment and input", async () => {
    expect(await run(["printf", "%s|", "a b", "$(id)", "*"], { signal })).toEqual({
      exitCode: 0,
      stdout: "a b|$(id)|*|",
      stderr: "",
    });
    expect((await run(sh('echo "$BASE $X"; cat'), { signal, env: { X: "x" }, input: "in" })).stdout).toBe("base x\nin");
  });

  test("passes input as a file without a name, which programs can open as /dev/stdin", async () => {
    const script = "stat -L -c '%F %a %h' /dev/stdin; cat /dev/stdin";
    expect((await run(sh(script), { signal, input: "rules" })).stdout).toBe("regular file 600 0\nrules");
  });

  test("reports exit code and the end of the output when a command fails", async () => {
    const script = "i=0; while [ $i -lt 200 ]; do i=$((i+1)); echo line $i >&2; done; exit 7";
    await expect(run(sh(script), { signal })).rejects.toMatchObject({
      kind: "internal",
      message: expect.stringMatching(
        /^cannot run sh .*: exit code 7: line 196\nline 197\nline 198\nline 199\nline 200$/s,
      ),
    });
  });

  test("accepts exit codes that the caller names", async () => {
    expect(await run(sh("exit 3"), { signal, okExitCodes: [3] })).toMatchObject({ exitCode: 3 });
  });

  test("takes a computed timeout with a fraction", async () => {
    expect(await run(["true"], { signal, timeoutMs: 10_000.5 })).toMatchObject({ exitCode: 0 });
  });

  test("names a missing program", async () => {
    await expect(run(["no-such-program"], { signal })).rejects.toMatchObject({
      kind: "not-found",
      message: "cannot run no-such-program: the program is missing",
    });
  });

  test("kills a command after its timeout, also when it ignores SIGTERM", async () => {
    await expect(
      run(sh("trap '' TERM; while :; do sleep 0.05; done"), { signal, timeoutMs: 100 }),
    ).rejects.toMatchObject({ kind: "timeout" });
  });

  test("names the command when the caller's deadline ends it", async () => {
    await expect(run(["sleep", "300"], { signal: AbortSignal.timeout(100) })).rejects.toMatchObject({
      kind: "timeout",
      message: "cannot run sleep 300: it did not end in time",
    });
  });

  test("kills a command that prints too much", async () => {
    await expect(run(["yes"], { signal, timeoutMs: 20_000 })).rejects.toMatchObject({
      message: expect.stringContaining("printed more than"),
    });
  });

  test("kills the command when the signal is aborted", async () => {
    const abort = new AbortController();
    const running = run(["sleep", "300"], { signal: abort.signal });
    abort.abort(new Error("given up"));
    await expect(running).rejects.toThrow("given up");
    await expect(run(["true"], { signal: abort.signal })).rejects.toThrow("given up");
  });
});

import { access } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../../../../../datastore/test/support/engine-process.ts";
import { withScratchEngine } from "../../../../../src/subsystems/datastore/copy/scratch-engine.ts";

const entry = fileURLToPath(new URL("../../../../../../datastore/src/main.ts", import.meta.url));
const argv = [process.execPath, "-C", "source", entry];
const signal = AbortSignal.timeout(240_000);

test("withScratchEngine provides a datastore and leaves no files", async () => {
  await using folder = await temporaryFolder();
  const directory = join(folder.path, "scratch");
  const count = await withScratchEngine({ argv, directory, signal }, async ({ data }) => {
    await data.txn({ success: [{ op: "put", key: "a", value: "1" }] });
    return (await data.range({ prefix: "" })).count;
  });
  expect(count).toBe(1);
  await expect(access(directory)).rejects.toThrow("ENOENT");
});

test("withScratchEngine reports why the program failed", async () => {
  await using folder = await temporaryFolder();
  const directory = join(folder.path, "scratch");
  const wrong = [...argv, "--quota-backend-bytes", "none"];
  const using = () => withScratchEngine({ argv: wrong, directory, signal }, async () => 1);
  await expect(using()).rejects.toThrow("--quota-backend-bytes is none");
  const missing = () => withScratchEngine({ argv: ["/no/such/program"], directory, signal }, async () => 1);
  await expect(missing()).rejects.toThrow("ENOENT");
});

test("withScratchEngine cleans up after an error", async () => {
  await using folder = await temporaryFolder();
  const directory = join(folder.path, "scratch");
  const using = withScratchEngine({ argv, directory, signal }, () => Promise.reject(new Error("no use")));
  await expect(using).rejects.toThrow("no use");
  await expect(access(directory)).rejects.toThrow("ENOENT");
});

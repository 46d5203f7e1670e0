import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createEtcdClient } from "../../src/client/client.ts";
import { storeFile, vacuumMarkOf } from "../../src/sqlite/store-files.ts";
import { startEngine, temporaryFolder } from "../support/engine-process.ts";

const canary = "canary-in-plain-text";

test("the mark for a vacuum removes compacted values from all files, also after a crash", async () => {
  await using folder = await temporaryFolder();
  const args = ["--data-dir", folder.path, "--listen-client-urls", "http://127.0.0.1:0"];
  async function filesWithCanary(): Promise<readonly string[]> {
    const found: string[] = [];
    for (const name of await readdir(folder.path)) {
      if ((await readFile(join(folder.path, name))).includes(canary)) found.push(name);
    }
    return found;
  }
  {
    await using engine = await startEngine(args);
    await using client = createEtcdClient({ endpoints: [engine.endpoint] });
    const putAll = (text: string) =>
      client.txn({
        success: Array.from({ length: 100 }, (_, n) => ({ op: "put", key: `/s/${n}`, value: text.repeat(1 + n * 5) })),
      });
    await putAll(canary);
    await client.compact((await putAll("x")).revision, { physical: true });
  }
  expect(await filesWithCanary()).not.toEqual([]);

  const mark = vacuumMarkOf(storeFile(folder.path));
  await writeFile(mark, "");
  await (await startEngine([...args, "--must-exist"])).kill("SIGKILL");
  expect(await filesWithCanary()).toEqual([]);
  await expect(readFile(mark)).rejects.toThrow("ENOENT");

  await using engine = await startEngine([...args, "--must-exist"]);
  await using client = createEtcdClient({ endpoints: [engine.endpoint] });
  expect((await client.range({ prefix: "/s/" }, { countOnly: true })).count).toBe(100);
});

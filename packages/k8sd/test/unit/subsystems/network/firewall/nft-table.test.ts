import { expect, test } from "vitest";
import { createOptionalTable, ownTables } from "../../../../../src/subsystems/network/firewall/nft-table.ts";

test("an optional table is written again after a failure, and not after a success", async () => {
  const signal = new AbortController().signal;
  let calls = 0;
  const table = createOptionalTable(ownTables.broadcasts, {
    run: async () => {
      if (++calls === 1) throw new Error("out of memory");
      return { exitCode: 0, stdout: "", stderr: "" };
    },
  });
  expect(await table.put("rules", false, signal)).toContain("out of memory");
  expect(await table.put("rules", false, signal)).toBeUndefined();
  await table.put("rules", false, signal);
  expect(calls).toBe(2);
});

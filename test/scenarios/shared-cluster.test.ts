import { globSync } from "node:fs";
import { afterAll, afterEach, beforeAll, describe } from "vitest";
import { hostsUnavailable } from "../hosts/available.ts";
import { sharedCluster, startSharedCluster } from "./shared-cluster.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** Runs the tests of all SUBSYSTEM/NAME.shared.ts on one cluster. `-t features/dns` selects a file. */
describe.skipIf(reason !== undefined)("shared cluster", () => {
  const stack = new AsyncDisposableStack();
  // Outside `npm test`, the first start builds the images of the features.
  beforeAll(() => startSharedCluster(stack), 3_600_000);
  afterEach(({ task }) => {
    if (task.result?.state === "fail") for (const host of Object.values(sharedCluster())) host.markFailed();
  });
  afterAll(() => stack.disposeAsync());

  for (const file of globSync("*/*.shared.ts", { cwd: import.meta.dirname }).toSorted()) {
    describe(file, async () => {
      await import(`${import.meta.dirname}/${file}`);
    });
  }
});

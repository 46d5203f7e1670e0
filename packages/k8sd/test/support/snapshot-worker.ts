import { fileURLToPath } from "node:url";

/** Replaces `worker-argv.ts` for a daemon in a test's process, whose command line is the test runner's. */
export const snapshotWorkerFromSources = {
  workerArgv: (): readonly string[] => [
    process.execPath,
    ...["-C", "source", fileURLToPath(new URL("../../src/main.ts", import.meta.url))],
    "snapshot-worker",
  ],
};

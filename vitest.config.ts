import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";

const resolve = { conditions: ["source"] };
const shared = { resolve, ssr: { resolve } };

/** Number of parallel files. Integration tests use more, because they mostly wait for sockets and programs. */
const cores = availableParallelism();
/** Many of these files start several hosts with Kubernetes, so more parallel files would be too slow on two cores. */
const filesWithHosts = 2;
/**
 * Tests wait for a result, not for a time. These limits only end a test that hangs, so they are long enough for a busy machine.
 * Benchmarks measure speed.
 */
const hangMs = 300_000;
const expectOptions = { poll: { timeout: 120_000 } };

/** One project per tier. `pnpm test:<tier>` runs a tier; test/run/main.ts defines what `npm test` runs. */
export default defineConfig({
  ...shared,
  test: {
    projects: [
      {
        ...shared,
        test: {
          name: "unit",
          include: ["packages/*/test/unit/**/*.test.ts", "test/{run,chaos}/**/*.test.ts"],
          testTimeout: 60_000,
          expect: expectOptions,
          maxWorkers: cores,
        },
      },
      {
        ...shared,
        test: {
          name: "integration",
          include: ["packages/*/test/integration/**/*.test.ts", "packaging/test/{install,snap}/**/*.test.ts"],
          testTimeout: hangMs,
          hookTimeout: hangMs,
          expect: expectOptions,
          maxWorkers: 2 * cores,
        },
      },
      {
        ...shared,
        test: {
          name: "scenario",
          include: [
            "test/hosts/**/*.test.ts",
            "packaging/test/upstream/**/*.test.ts",
            "packages/*/test/proofs/**/*.test.ts",
            "test/scenarios/**/*.test.ts",
          ],
          testTimeout: 600_000,
          hookTimeout: 600_000,
          expect: expectOptions,
          maxWorkers: filesWithHosts,
        },
      },
      {
        ...shared,
        test: {
          name: "faults",
          include: ["test/faults/**/*.test.ts"],
          testTimeout: 600_000,
          hookTimeout: 600_000,
          expect: expectOptions,
          maxWorkers: filesWithHosts,
        },
      },
      {
        ...shared,
        test: {
          name: "machine",
          include: ["test/machine/**/*.test.ts"],
          testTimeout: 1_200_000,
          hookTimeout: 1_200_000,
          expect: expectOptions,
          maxWorkers: 1,
        },
      },
      {
        ...shared,
        // `npm test` runs it at a low priority beside the test hosts.
        test: { name: "sim", include: ["test/sim/**/*.test.ts"], testTimeout: 3_600_000, maxWorkers: cores },
      },
    ],
  },
});

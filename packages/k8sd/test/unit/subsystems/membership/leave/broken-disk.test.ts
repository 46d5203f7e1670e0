import { expect, test, vi } from "vitest";
import { createPaths } from "../../../../../src/core/host/paths.ts";
import type { StepContext } from "../../../../../src/core/operations/plan.ts";
import { createLeaveExecutors, type LeaveDeps } from "../../../../../src/subsystems/membership/leave/executors.ts";
import type { LeaveInput } from "../../../../../src/subsystems/membership/leave/plan.ts";
import { aBootstrapInput } from "../../../../support/bootstrap-input.ts";

function failWith(code: string) {
  return async () => {
    throw Object.assign(new Error(code), { code });
  };
}

vi.mock(import("../../../../../src/core/host/remove-tree.ts"), async (original) => ({
  ...(await original()),
  removeTree: failWith("EROFS"),
  contentOf: failWith("EIO"),
}));

test("a leave ends on a disk that is read-only or broken, and names its directories", async () => {
  const paths = createPaths({ root: "/none", snap: "/none/snap", snapCommon: "/none/common" });
  const base = aBootstrapInput({ kubernetes: false });
  const node = { ...base, spec: { ...base.spec, paths } };
  const added: unknown[] = [];
  const deps = {
    host: { paths },
    identity: { read: () => ({ id: "id", clusterId: "c", node }) },
    runner: { undoCompleted: async () => true },
  } as unknown as LeaveDeps;
  const context = {
    signal: AbortSignal.timeout(30_000),
    add: (result: unknown) => added.push(result),
  } as unknown as StepContext<LeaveInput, undefined>;
  await createLeaveExecutors(deps)["take-back"].run({ kind: "take-back", title: "", args: null }, context);
  expect(added).toEqual([{ left: expect.arrayContaining([paths.datastore]) }]);
});

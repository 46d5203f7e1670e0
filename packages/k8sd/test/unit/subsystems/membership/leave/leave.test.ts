import { expect, test } from "vitest";
import { createLeave, type LeaveStarterDeps } from "../../../../../src/subsystems/membership/leave/leave.ts";
import { aBootstrapInput } from "../../../../support/bootstrap-input.ts";

test("the leave of a copy remembers the original, and does not tell the cluster", async () => {
  const original = { name: "n1", address: "192.0.2.10:6400" };
  const plans: unknown[] = [];
  const deps = {
    runner: { find: () => undefined, start: (plan: unknown) => plans.push(plan) },
    self: () => aBootstrapInput({ kubernetes: false }),
    original: () => original,
  } as unknown as LeaveStarterDeps;
  await createLeave(deps).begin({ force: false, timeoutMs: 0 }, "request");
  expect(plans).toEqual([expect.objectContaining({ input: { name: "n1", cluster: "knows", original } })]);
});

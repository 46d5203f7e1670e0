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

test.each([
  ["postgres", true, true],
  ["external", true, true],
  ["external", undefined, false],
  ["sqlite", true, false],
])(
  "the last node with %s and encryption %s is told to keep the key of Secrets: %s",
  async (engine, encryptsSecrets, isTold) => {
    const node = aBootstrapInput({ kubernetes: true });
    const self = () => ({ ...node, spec: { ...node.spec, datastore: { engine }, encryptsSecrets } });
    const deps = { runner: {}, self, original: () => undefined, members: () => [] } as unknown as LeaveStarterDeps;
    await expect(createLeave(deps).begin({ force: false, timeoutMs: 0 }, "request")).rejects.toMatchObject({
      remedy: expect.stringMatching(
        isTold ? /deletes the key of its encrypted Secrets.*snapshot save/ : /--force' on this node\.$/,
      ),
    });
  },
);

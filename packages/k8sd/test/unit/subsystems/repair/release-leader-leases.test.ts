import { expect, test } from "vitest";
import { releaseLeaderLeases } from "../../../../src/subsystems/repair/release-leader-leases.ts";

const controlPlane = (id: string, state: "active" | "removed" = "active") =>
  ({ id, role: "control-plane", state }) as const;
const [before, after] = ["2026-03-01T09:59:00.000000Z", "2026-03-01T10:00:30.000000Z"];

test.each([
  ["from before the start of the component", before, [controlPlane("self"), controlPlane("n2", "removed")], 2],
  ["renewed since that start", after, [controlPlane("self")], 0],
  ["that another control plane may hold", before, [controlPlane("self"), controlPlane("n2")], 0],
  ["while the members are unknown", before, [], 0],
])("leader leases are released only when their holder is gone: %s", async (_case, renewTime, members, count) => {
  const patches: object[] = [];
  const client = {
    get: async () => ({ metadata: { resourceVersion: "7" }, spec: { holderIdentity: "n1_a", renewTime } }),
    patch: async (_resource: unknown, _ref: unknown, patch: object) => patches.push(patch),
  };
  const deps = { kube: async () => client as never, members: () => members };
  const controller = releaseLeaderLeases("self", {
    ...deps,
    runsSince: async () => Date.parse("2026-03-01T10:00:00Z"),
  });
  await controller.reconcile(new AbortController().signal);
  expect(patches).toEqual(Array(count).fill({ metadata: { resourceVersion: "7" }, spec: { holderIdentity: "" } }));
});

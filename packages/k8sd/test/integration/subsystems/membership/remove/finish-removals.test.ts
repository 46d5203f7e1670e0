import { AppError } from "@k8sd/lib/app-error.ts";
import { expect, test } from "vitest";
import type { KnownMember } from "../../../../../src/core/peers/roster.ts";
import type { CleanUpMember } from "../../../../../src/subsystems/membership/remove/clean-up-member.ts";
import { finishRemovals } from "../../../../../src/subsystems/membership/remove/finish-removals.ts";
import { createTestCluster, signal } from "../tokens/support.ts";

const leaving = (name: string, until = 0): KnownMember => ({
  id: `id-of-${name}`,
  name,
  role: "worker",
  state: "leaving",
  addresses: [],
  k8sdAddress: "",
  publicKeyFingerprint: "",
  podCidrs: [],
  changedAt: 0,
  removal: { force: false, until },
});

/** Records which members were removed. */
function recording(stuck: string) {
  const gone: string[] = [];
  const cleanUp: CleanUpMember = {
    nameVolumes: async () => {},
    drain: async () => {},
    leaveDatastore: async ({ name }) => {
      if (name === stuck) throw new AppError("conflict", `cannot take out ${name}`);
    },
    deleteNode: async () => {},
    forget: async ({ name }) => void gone.push(name),
  };
  return { gone, cleanUp };
}

test("a member that cannot leave does not block the others, and its error is reported", async () => {
  await using cluster = await createTestCluster();
  const { datastore } = cluster.controlPlane();
  const { gone, cleanUp } = recording("a");
  const members = () => [leaving("a"), leaving("b"), leaving("c"), leaving("self")];
  const connections = { datastore: async () => datastore };
  const controller = finishRemovals("id-of-self", { connections, members, cleanUp, now: () => 1 });
  await expect(controller.reconcile(signal())).rejects.toThrow("cannot take out a");
  expect(gone.toSorted()).toEqual(["b", "c"]);
});

test("a removal is finished after its caller's timeout, by one of the control planes", async () => {
  await using cluster = await createTestCluster();
  const { gone, cleanUp } = recording("");
  let now = 10;
  const controllers = ["x", "y"].map((self) => {
    const { datastore } = cluster.controlPlane();
    const connections = { datastore: async () => datastore };
    return finishRemovals(self, { connections, members: () => [leaving("b", 20)], cleanUp, now: () => now });
  });
  const round = () => Promise.all(controllers.map((controller) => controller.reconcile(signal())));
  await round();
  expect(gone).toEqual([]);
  now = 20;
  await round();
  expect(new Set(gone)).toEqual(new Set(["b"]));
});

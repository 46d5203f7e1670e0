import { expect, test } from "vitest";
import { updateOwnRecord } from "../../../../src/subsystems/address/update-own-record.ts";
import { createTestCluster, signal } from "../membership/tokens/support.ts";

test("a node adds its versions and peer ID to its record, and writes only changes", async () => {
  await using cluster = await createTestCluster();
  const { datastore, ledger } = cluster.controlPlane();
  const versions = async () => ({ k8sd: "2", kubernetes: "3" });
  const own = updateOwnRecord("founder", { datastore: async () => datastore, versions, meshPeer: "peer" });
  await own.reconcile(signal());
  const completed = await ledger.member("founder", signal());
  expect(completed).toMatchObject({ meshPeer: "peer", versions: { k8sd: "2", kubernetes: "3" }, state: "active" });
  await own.reconcile(signal());
  expect((await ledger.member("founder", signal()))?.revision).toBe(completed?.revision);
});

import type { MemberRecord } from "../../../../../src/core/ledger/records.ts";
import { aClaim, anOrder, type ControlPlane, createTestCluster, root, signal } from "./support.ts";

export const reserve = (at: ControlPlane, ...args: Parameters<typeof aClaim>) =>
  at.admission.reserve(aClaim(...args), signal());

/** Joins a node through one control plane. */
export async function join(at: ControlPlane, ...args: Parameters<typeof aClaim>): Promise<MemberRecord> {
  const { member } = await reserve(at, ...args);
  await at.admission.begin(member.id, signal());
  return at.admission.commit(member.id, signal());
}

/** A cluster with two control planes, and helpers for its tokens. */
export async function createTestAdmission() {
  const cluster = await createTestCluster();
  const one = cluster.controlPlane();
  const two = cluster.controlPlane();
  return {
    cluster,
    one,
    two,
    /** Creates a token. @returns its secret */
    token: async (...args: Parameters<typeof anOrder>): Promise<string> =>
      (await one.tokens.create(anOrder(...args), root, signal())).secret,
    usesOf: async (secret: string) => {
      const { value } = await one.tokens.find(secret, "test", signal());
      return { used: value.used, holds: Object.keys(value.holds).length };
    },
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}

export type TestAdmission = Awaited<ReturnType<typeof createTestAdmission>>;

import { describe, expect, test } from "vitest";
import type { MemberRecord } from "../../../../../src/core/ledger/records.ts";
import { planLeave } from "../../../../../src/subsystems/membership/leave/plan.ts";
import { findMember } from "../../../../../src/subsystems/membership/remove/find-member.ts";
import { planRemove } from "../../../../../src/subsystems/membership/remove/plan.ts";

const member = (id: string, name: string, address: string, state: MemberRecord["state"] = "active"): MemberRecord => ({
  id,
  name,
  publicKeyFingerprint: id,
  addresses: [address],
  k8sdAddress: `${address}:6400`,
  role: "control-plane",
  state,
  incarnation: 1,
  versions: {},
  changedAt: 0,
  revision: 1,
});

describe("the node to remove", () => {
  const members = [
    member("id-1", "n1", "10.0.0.1"),
    member("id-2", "n2", "10.0.0.2"),
    member("id-3", "n2", "10.0.0.3", "removed"),
    member("id-4", "10.0.0.1", "10.0.0.4"),
    member("id-5", "n5", "10.0.0.6"),
    member("id-6", "n6", "10.0.0.6"),
    { ...member("id-7", "n7.example", "fd00::7"), k8sdAddress: "[fd00::7]:6400" },
  ];

  test.each([
    ["its name", "n1", "id-1"],
    ["its ID", "id-2", "id-2"],
    ["an address", "10.0.0.2", "id-2"],
    ["an address with its port", "10.0.0.2:6400", "id-2"],
    ["a name that a removed node also had", "n2", "id-2"],
    ["the ID of a removed node", "id-3", "id-3"],
    ["a name that is another node's address", "10.0.0.1", "id-4"],
    ["a name with capitals", "N7.Example", "id-7"],
    ["an IPv6 address in another notation", "FD00:0::7", "id-7"],
    ["an IPv6 address in brackets", "[fd00::7]", "id-7"],
    ["an IPv6 address in brackets with its port", "[fd00:0:0::7]:6400", "id-7"],
  ])("is found by %s", (_how, who, id) => {
    expect(findMember(members, who)?.id).toBe(id);
  });

  test("is not found by an unknown name or a shared address", () => {
    expect(findMember(members, "n9")).toBeUndefined();
    expect(() => findMember(members, "10.0.0.6")).toThrow(/n5 \(id-5\), n6 \(id-6\)/);
  });
});

describe("the plan of a removal", () => {
  const input = (role: "control-plane" | "worker", force = false) => ({
    member: { id: "id", name: "n2", role, addresses: ["10.0.0.2"] },
    force,
    drainMs: 1,
    until: 1,
  });
  const kinds = (...args: Parameters<typeof planRemove>) => planRemove(...args).steps.map(({ kind }) => kind);

  test("removes the etcd member and the Node before the ledger's record, and cannot be undone", () => {
    const cluster = { kubernetes: true, managedEtcd: true, standsStill: false };
    expect(kinds(input("control-plane"), cluster, "r")).toEqual([
      "mark-leaving",
      "drain",
      "leave-datastore",
      "delete-node",
      "forget-member",
    ]);
    expect(planRemove(input("worker"), cluster, "r").commit).toBe(0);
  });

  test("omits unnecessary steps, and the drain with force", () => {
    expect(kinds(input("worker"), { kubernetes: true, managedEtcd: true, standsStill: false }, "r")).not.toContain(
      "leave-datastore",
    );
    expect(
      kinds(input("worker", true), { kubernetes: true, managedEtcd: true, standsStill: false }, "r"),
    ).not.toContain("drain");
    expect(kinds(input("control-plane"), { kubernetes: false, managedEtcd: false, standsStill: false }, "r")).toEqual([
      "mark-leaving",
      "forget-member",
    ]);
  });
});

test("a removal that ends the quorum says so, and does not use etcd's quorum check", () => {
  const member = { id: "id", name: "n2", role: "control-plane", addresses: ["10.0.0.2"] } as const;
  const order = { member, force: true, drainMs: 1, until: 1 };
  const { steps } = planRemove(order, { kubernetes: true, managedEtcd: true, standsStill: true }, "r");
  expect(steps.map(({ kind }) => kind)).toEqual(["mark-leaving", "delete-node", "forget-member"]);
  expect(steps.at(-1)?.title).toMatch(/loses its quorum.*stops until 'k8s recover'/);
});

test("a leave waits for the cluster unless it is forced, and deletes the membership at the end", () => {
  const kinds = (cluster: "asks" | "tells" | "knows") =>
    planLeave({ name: "n2", cluster }, "r").steps.map(({ kind }) => kind);
  const own = ["stop-services", "take-back", "forget-cluster"];
  expect(kinds("asks")).toEqual(["tell-cluster", "await-removal", ...own]);
  expect(kinds("tells")).toEqual(["tell-cluster", ...own]);
  expect(kinds("knows")).toEqual(own);
  const [costly] = planLeave({ name: "n2", cluster: "tells", standsStill: true }, "r").steps;
  expect(costly?.title).toMatch(/loses its quorum.*stops until 'k8s recover'/);
});

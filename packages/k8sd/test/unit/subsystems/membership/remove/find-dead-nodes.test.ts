import { describe, expect, test } from "vitest";
import { removeDeadAfter } from "../../../../../src/core/config/remove-dead-after.ts";
import type { Liveness } from "../../../../../src/core/mesh/member-table.ts";
import {
  createDeadWatch,
  type DeadView,
  findLongDead,
  type LongDeadInput,
} from "../../../../../src/subsystems/membership/remove/find-dead-nodes.ts";

type Member = LongDeadInput["members"][number];
const hour = 3_600_000;

const controlPlane = (name: string, state: Member["state"] = "active"): Member => ({
  id: name,
  name,
  role: "control-plane",
  state,
});
const worker = (name: string, state: Member["state"] = "active"): Member => ({
  ...controlPlane(name, state),
  role: "worker",
});
const three = [controlPlane("n1"), controlPlane("n2"), controlPlane("n3"), worker("w1"), worker("w2")];

/** Takes the hours that each control plane has seen each member dead. */
const find = (members: readonly Member[], views: Readonly<Record<string, Readonly<Record<string, number>>>>) =>
  findLongDead({
    members,
    views: new Map(
      Object.entries(views).map(([id, hours]): [string, DeadView] => [
        id,
        new Map(Object.entries(hours).map(([other, time]) => [other, time * hour])),
      ]),
    ),
    afterMs: 24 * hour,
  })[0]?.name;

describe("findLongDead", () => {
  test("returns a member that a majority of the control planes has seen dead for the whole time", () => {
    expect(find(three, { n1: { w1: 25 }, n2: { w1: 24 }, n3: {} })).toBe("w1");
    expect(find(three, { n1: { w1: 25 }, n2: { w1: 23 }, n3: {} })).toBeUndefined();
    expect(find(three, { n1: { w1: 99 }, n2: {}, n3: {} })).toBeUndefined();
    expect(find(three, { n1: { w1: 99 } })).toBeUndefined();
  });

  test("counts a dead control plane in the majority but ignores its view", () => {
    expect(find(three, { n1: { n3: 25 }, n2: { n3: 25 } })).toBe("n3");
    expect(find(three, { n1: { n3: 25 }, n3: { n3: 99 } })).toBeUndefined();
    expect(find([controlPlane("n1"), controlPlane("n2")], { n1: { n2: 99 } })).toBeUndefined();
  });

  test("trusts the only control plane of a cluster", () => {
    const one = [controlPlane("n1"), worker("w1"), worker("w2")];
    expect(find(one, { n1: { w2: 30 } })).toBe("w2");
  });

  test("returns the longest dead member, and none while a member leaves or a control plane joins", () => {
    const both = { w1: 25, w2: 30 };
    expect(find(three, { n1: both, n2: both })).toBe("w2");
    expect(find([...three, worker("w3", "leaving")], { n1: both, n2: both })).toBeUndefined();
    expect(find([...three, controlPlane("n4", "joining")], { n1: both, n2: both })).toBeUndefined();
    expect(find([...three, worker("w3", "joining")], { n1: both, n2: both })).toBe("w2");
  });

  test("returns none when more than half of the members are dead, or only a worker reports one", () => {
    const most = { n3: 25, w1: 25, w2: 25 };
    expect(find(three, { n1: most, n2: most })).toBeUndefined();
    expect(find(three, { n1: { w1: 25 }, w2: { w1: 25 } })).toBeUndefined();
  });
});

test("the dead watch measures uninterrupted time on a monotonic clock since the start of k8sd", () => {
  let elapsed = 0;
  let states: Readonly<Record<string, Liveness["state"]>> = { a: "dead", b: "alive", c: "left" };
  const rest = { incarnation: 1, since: 0, lastContact: undefined, rttMs: undefined, skewMs: undefined };
  const liveness = () => new Map(Object.entries(states).map(([id, state]) => [id, { state, ...rest }]));
  const watch = createDeadWatch({ liveness, elapsed: () => elapsed });
  expect(Object.fromEntries(watch.look())).toEqual({ a: 0, c: 0 });
  elapsed = 10;
  expect(Object.fromEntries(watch.look())).toEqual({ a: 10, c: 10 });
  states = { a: "alive", b: "suspect", c: "left" };
  expect(Object.fromEntries(watch.look())).toEqual({ c: 10 });
  states = { a: "dead", b: "unknown", c: "left" };
  elapsed = 15;
  expect(Object.fromEntries(watch.look())).toEqual({ a: 0, c: 15 });
  expect(createDeadWatch({ liveness: () => undefined, elapsed: () => 0 }).look().size).toBe(0);
});

test("removeDeadAfter is undefined unless the annotation has a duration", () => {
  const key = "k8sd/v1alpha/lifecycle/remove-dead-nodes-after";
  expect(removeDeadAfter(undefined)).toBeUndefined();
  expect(removeDeadAfter({ annotations: {} })).toBeUndefined();
  expect(removeDeadAfter({ annotations: { [key]: "false" } })).toBeUndefined();
  expect(removeDeadAfter({ annotations: { [key]: "72h" } })).toBe(72 * hour);
});

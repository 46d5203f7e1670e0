import { describe, expect, test } from "vitest";
import { drawFaults, faultKinds } from "./draw.ts";
import { findRemedy, judgeAfterFault, judgeDuringFault } from "./rules.ts";

const states = {
  up: [true, true],
  down: [false, false],
  "false-ready": [true, false],
  "false-alarm": [false, true],
  changing: [undefined, true],
} as const;

/** A sample every 20 seconds. */
const samples = (text: string) =>
  text.split(" ").map((name, index) => {
    const [isReady, works] = states[name as keyof typeof states];
    return { begunAt: index * 20_000, endedAt: (index + 1) * 20_000, isReady, works };
  });

describe("while a fault lasts", () => {
  test.each([
    ["up up up", undefined],
    ["up up up up", "works"],
    ["false-ready down", "fails"],
    ["false-ready false-ready false-ready", undefined],
    ["false-ready false-ready false-ready false-ready", "lies"],
    ["false-alarm false-alarm false-alarm false-alarm", "lies"],
    ["up false-ready false-ready false-ready", undefined],
    ["false-ready false-ready changing false-ready", undefined],
  ])("%s is %s", (text, verdict) => {
    expect(judgeDuringFault(samples(text))).toBe(verdict);
  });
});

describe("after a fault", () => {
  test.each([
    ["down changing", undefined],
    ["down false-alarm up", "works"],
    ["down false-ready false-ready false-ready false-ready", "lies"],
    ["down down down down down down down down down down", "fails"],
  ])("%s is %s", (text, verdict) => {
    expect(judgeAfterFault(samples(text))).toBe(verdict);
  });
});

test("a remedy is the first command that changes something", () => {
  const status = "See 'k8s datastore status' and 'journalctl -u k8sd'. Run 'sudo k8s recover', then 'k8s start'.";
  expect(findRemedy(status)).toBe("k8s recover");
  expect(findRemedy("See 'k8s kubectl get pods'.")).toBeUndefined();
});

test("a seed repeats its faults, and each round has every kind", () => {
  const faults = drawFaults("etcd", faultKinds, 20, 7);
  expect(drawFaults("etcd", faultKinds, 20, 7)).toEqual(faults);
  expect(drawFaults("etcd", faultKinds, 20, 8)).not.toEqual(faults);
  for (const round of [faults.slice(0, 10), faults.slice(10)]) {
    expect(round.map(({ kind }) => kind).toSorted()).toEqual(faultKinds.toSorted());
  }
});

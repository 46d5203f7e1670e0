import { describe, expect, test } from "vitest";

import { planSysctls, type SysctlState, tuningHeader } from "../../../../src/core/host/sysctl-plan.ts";

const needed = { least: { "fs.a": 1024, "fs.b": 1_048_576 }, off: [], on: [] };
const state = (change: Partial<SysctlState> = {}): SysctlState => ({ files: [], own: undefined, live: {}, ...change });
const file = (name: string, content = "") => ({ path: `/etc/sysctl.d/${name}`, content });

test("writes all needed settings, sorted, when no file sets them", () => {
  expect(planSysctls(state(), needed)).toEqual({
    own: { name: "1-k8s.conf", content: `${tuningHeader}fs.a=1024\nfs.b=1048576\n` },
    obsolete: undefined,
    raise: {},
    overridden: [],
  });
});

test("compares values as numbers", () => {
  const plan = planSysctls(state({ files: [file("10-x.conf", "fs.a = 128\nfs.b=2000000\n")] }), needed);
  expect(plan.own.content).toBe(`${tuningHeader}fs.a=1024\n`);
});

test("uses the last file that sets a value, also when it lowers it", () => {
  const raisedThenLowered = [file("10-a.conf", "fs.a=4096\nfs/b=9999999"), file("20-b.conf", "-fs.a=100\n# fs.b=1")];
  expect(planSysctls(state({ files: raisedThenLowered }), needed).own.content).toBe(`${tuningHeader}fs.a=1024\n`);
});

describe("the file name", () => {
  test.each([
    [[], "1-k8s.conf"],
    [["10-a.conf", "60-b.conf"], "61-k8s.conf"],
    [["99-sysctl.conf"], "999-k8s.conf"],
    [["9-a.conf", "10-b.conf"], "99-k8s.conf"],
    [["99-a.conf", "999-b.conf"], "9999-k8s.conf"],
    [["protect-links.conf"], "1-k8s.conf"],
  ])("after %j it is %s", (names, expected) => {
    const { own } = planSysctls(state({ files: names.map((name) => file(name)) }), needed);
    expect(own.name).toBe(expected);
    for (const name of names.filter((each) => /^\d/.test(each))) expect(own.name > name).toBe(true);
  });

  test("stays until a later file appears", () => {
    const own = file("61-k8s.conf", "old");
    expect(planSysctls(state({ own, files: [file("60-a.conf")] }), needed)).toMatchObject({
      own: { name: "61-k8s.conf" },
      obsolete: undefined,
    });
    expect(planSysctls(state({ own, files: [file("70-a.conf")] }), needed)).toMatchObject({
      own: { name: "71-k8s.conf" },
      obsolete: "/etc/sysctl.d/61-k8s.conf",
    });
  });
});

test("reports a low value in a file that is always read later", () => {
  const files = [file("zz-local.conf", "fs.a=5"), { path: "/etc/sysctl.conf", content: "fs.b=7\n" }];
  expect(planSysctls(state({ files }), needed).overridden).toEqual([
    { key: "fs.a", value: 5, path: "/etc/sysctl.d/zz-local.conf" },
    { key: "fs.b", value: 7, path: "/etc/sysctl.conf" },
  ]);
});

test("never lowers a value of the running kernel", () => {
  expect(planSysctls(state({ live: { "fs.a": 128, "fs.b": 5_000_000 } }), needed).raise).toEqual({ "fs.a": 1024 });
  expect(planSysctls(state({ live: {} }), needed).raise).toEqual({});
});

test("keeps a setting off for the next boot, unless a file sets it", () => {
  const off = { least: {}, off: ["net.x", "net.y"], on: [] };
  const { content } = planSysctls(state({ files: [file("10-x.conf", "net.y=1\n")] }), off).own;
  expect(content).toMatch(/^net\.x=0$/m);
  expect(content).not.toContain("net.y");
});

test("switches a setting on that an earlier cluster left off, unless a file keeps it off", () => {
  const on = { least: {}, off: [], on: ["net.x", "net.y", "net.z"] };
  const files = [file("10-x.conf", "net.y=0\nnet.z=1\n")];
  const plan = planSysctls(state({ files, live: { "net.x": 0, "net.y": 0, "net.z": 0 } }), on);
  expect(plan.raise).toEqual({ "net.x": 1, "net.z": 1 });
  expect(plan.own.content).toBe(tuningHeader);
});

import { describe, expect, test } from "vitest";
import { argumentProblems, clusterArguments } from "../../../../src/core/config/arguments.ts";

const annotated = (component: string, text: string) => ({
  annotations: { [`k8sd/v1alpha/args/${component}`]: text, other: "--v=9" },
});

describe("arguments for a component on all nodes", () => {
  test.each([
    ["--v=4 --profiling=false", { "--v": "4", "--profiling": "false" }],
    ["\n--v=4\n  --feature-gates=A=true,B=false\n", { "--v": "4", "--feature-gates": "A=true,B=false" }],
    ["--a=- --b=null --c=", { "--a": null, "--b": null, "--c": "" }],
    ['--a="x y" --b="-" --c', { "--a": "x y", "--b": "-", "--c": "true" }],
    ["--v=1 --v=2", { "--v": "2" }],
    ["", {}],
  ])("are read from %j", (text, expected) => {
    expect(clusterArguments(annotated("kubelet", text))).toEqual({ kubelet: expected });
    expect(argumentProblems(annotated("kubelet", text))).toEqual([]);
  });

  test.each([
    ["kubelet", "v=4", "is not a list of arguments"],
    ["kubelet", "--v=4 profiling=false", "is not a list of arguments"],
    ["kubelet", '--v="4', "is not a list of arguments"],
    ["kubelet", "--v!=4", "its name may contain only"],
    ["kubelt", "--v=4", "there is no such component"],
  ])("of %s reject %j", (component, text, reason) => {
    const problems = argumentProblems(annotated(component, text));
    expect(problems).toEqual([
      {
        field: "annotations",
        entry: `k8sd/v1alpha/args/${component}`,
        message: expect.stringContaining(reason),
        remedy: expect.stringMatching(/\.$/),
      },
    ]);
  });
});

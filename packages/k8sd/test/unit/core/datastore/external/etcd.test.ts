import { expect, test } from "vitest";
import { versionProblems } from "../../../../../src/core/datastore/external/etcd.ts";

test("versionProblems rejects an etcd that kube-apiserver does not support, and names one that serves it well", () => {
  expect(versionProblems("https://a", "3.4.34")).toEqual([
    {
      message: "the datastore server https://a runs etcd 3.4.34, which kube-apiserver does not support",
      remedy: "Use etcd 3.5.13 or later.",
    },
  ]);
  for (const good of ["3.5.0", "3.6.16", "4.0.0"]) expect(versionProblems("https://a", good)).toEqual([]);
});

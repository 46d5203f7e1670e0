import { expect, test } from "vitest";
import { snapDirectories } from "../../../../src/core/host/paths.ts";

test.each([
  [{}, "/snap/k8s/current"],
  [{ SNAP: "/snap/k8s/x1", SNAP_REVISION: "x1" }, "/snap/k8s/current"],
  [{ SNAP: "/snap/k8s_two/42", SNAP_REVISION: "42" }, "/snap/k8s_two/current"],
  [{ SNAP: "/opt/k8s" }, "/opt/k8s"],
])("names a package directory that survives a refresh: %j", (env, snap) => {
  expect(snapDirectories(env).snap).toBe(snap);
});

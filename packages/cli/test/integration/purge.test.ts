import { describe, expect, test } from "vitest";
import { routesOf } from "../support/answers.ts";
import { createFakeDaemon } from "../support/fake-daemon.ts";
import { runInProcess } from "../support/in-process.ts";

const objects = [
  { uid: "1", kind: "HTTPRoute", namespace: "web", name: "blog" },
  { uid: "2", kind: "GatewayClass", name: "other" },
];
const list = "--purge deletes these objects:\n  HTTPRoute web/blog\n  GatewayClass other\n";

async function purge(found: typeof objects, ...flags: string[]) {
  await using daemon = await createFakeDaemon(routesOf({ planPurge: { objects: found }, purgeFeatures: {} }));
  const result = await runInProcess(["disable", "gateway", "--purge", ...flags, "--state-dir", daemon.stateDir]);
  return { ...result, changes: daemon.received.filter(({ method }) => method !== "GET") };
}

describe("k8s disable --purge", () => {
  test("lists the objects, disables the feature, and then deletes the listed objects", async () => {
    expect(await purge(objects, "--yes")).toMatchObject({
      code: 0,
      stdout: "gateway disabled.\n\n",
      stderr: expect.stringContaining(list),
      changes: [
        { path: "/1.0/k8sd/cluster/config" },
        { path: "/1.0/k8sd/features/purge", body: { features: ["gateway"], uids: ["1", "2"] } },
      ],
    });
  });

  test("changes nothing without a confirmation", async () => {
    const stderr = expect.stringContaining(`${list}Error: cannot ask for confirmation`);
    expect(await purge(objects)).toMatchObject({ code: 1, stderr, changes: [] });
  });

  test("deletes nothing in a dry run", async () => {
    expect(await purge(objects, "--dry-run")).toMatchObject({ code: 0, changes: [{ body: { "dry-run": true } }] });
  });

  test("does not ask when there are no objects", async () => {
    expect(await purge([])).toMatchObject({ code: 0, changes: [{ path: "/1.0/k8sd/cluster/config" }] });
  });
});

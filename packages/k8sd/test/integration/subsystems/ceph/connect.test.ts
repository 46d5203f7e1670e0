import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer, type Server } from "node:net";
import { join } from "node:path";
import { connectCephRequest } from "@k8sd/api-types";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { secrets } from "../../../../src/core/kube/resources.ts";
import type { BoundaryHook } from "../../../../src/core/operations/fault-points.ts";
import { storedAsIs } from "../../../../src/core/operations/plan.ts";
import { createConnectCeph } from "../../../../src/subsystems/ceph/connect.ts";
import { createConnectCephExecutors } from "../../../../src/subsystems/ceph/executors.ts";
import { connectCephOperation } from "../../../../src/subsystems/ceph/plan.ts";
import { byRoot, createOperationNode, holdAt, type OperationNode } from "../../../support/operation-node.ts";

const key = "AQBbNaZl9ikmGxAAFqCXe0nsXMUotJTexample0==";
const fsid = "9b685eff-ea73-4f42-8d89-5f7c98e19879";
const rbdClass = "/apis/storage.k8s.io/v1/storageclasses/ceph-rbd";
const namespace = "/api/v1/namespaces/ceph-csi";
const allObjects = [
  rbdClass,
  "/apis/storage.k8s.io/v1/storageclasses/cephfs",
  namespace,
  `${namespace}/secrets/ceph-csi-secret`,
  `${namespace}/configmaps/ceph-csi-config`,
  `${namespace}/configmaps/ceph-config`,
];

let node: OperationNode;
let monitor: Server;
let greeting: string;
beforeEach(async () => {
  node = await createOperationNode();
  greeting = "ceph v2\n";
  monitor = createServer((socket) => socket.on("error", () => {}).end(greeting)).listen(0, "127.0.0.1");
  await once(monitor, "listening");
  await installCeph();
});
afterEach(async () => {
  monitor.close();
  await node[Symbol.asyncDispose]();
});

/** The command accepts the key only from its environment, where other users cannot read it. */
async function installCeph(
  script = `case "$CEPH_ARGS" in *--key=${key}) ;; *) echo '[errno 13] RADOS permission denied' >&2; exit 1;; esac`,
  fileSystems = '[{"name":"shared"}]',
): Promise<void> {
  const answers = `case "$2 $3" in "osd dump") echo '{"fsid":"${fsid}","pools":[]}';; "fs ls") echo '${fileSystems}';; esac`;
  await mkdir(join(node.paths.snap, "bin"), { recursive: true });
  await writeFile(join(node.paths.snap, "bin/ceph"), `#!/bin/sh\n${script}\n${answers}\n`, { mode: 0o755 });
}

function startDaemon(boundary?: BoundaryHook) {
  const context = node.start(boundary);
  const { runner } = context;
  runner.register(connectCephOperation, { input: storedAsIs(), executors: createConnectCephExecutors(context) });
  const connectCeph = createConnectCeph(context);
  const monitors = [`127.0.0.1:${(monitor.address() as AddressInfo).port}`];
  const connect = (requestId: string, changes: object = {}) =>
    connectCeph(connectCephRequest.parse({ fsid, monitors, user: "admin", key, ...changes }), byRoot(requestId)).result;
  return { runner, connect };
}

describe("connecting to Ceph", () => {
  test("creates the objects, and reports the drivers that are missing", async () => {
    const driver = "/apis/storage.k8s.io/v1/csidrivers/rbd.csi.ceph.com";
    node.server.put(driver, { metadata: { name: "rbd.csi.ceph.com" } });
    expect(await startDaemon().connect("1")).toEqual({
      "storage-classes": ["ceph-rbd", "cephfs"],
      warnings: [],
      "missing-drivers": ["cephfs.csi.ceph.com"],
    });
    expect(node.server.paths()).toEqual([driver, ...allObjects]);
  });

  test("is audited, and records the key nowhere", async () => {
    await startDaemon().connect("1");
    const details = { fsid, user: "admin", namespace: "ceph-csi", source: "unix" };
    const entry = { actor: "root", action: "ceph.connect", details };
    expect(node.audit.latest(9)).toMatchObject([
      { ...entry, outcome: "ok" },
      { ...entry, outcome: "begun" },
    ]);
    await installCeph('echo "failed to decode $CEPH_ARGS" >&2; exit 1');
    await expect(startDaemon().connect("2")).rejects.toThrow("--key=(key)");
    expect(node.audit.latest(1)[0]?.outcome).toContain("failed to decode");
    expect(node.recorded()).not.toContain(key);
    expect(node.journal.latest(9).map(({ id }) => node.journal.secret(id))).toEqual([undefined, undefined]);
  });

  test("reports only the last line of Ceph's errors", async () => {
    await installCeph("printf 'monclient: hunting\\nError EIO: timed out\\n' >&2; exit 5");
    await expect(startDaemon().connect("1")).rejects.toThrow(/^Error EIO: timed out$/);
  });

  test("leaves out the class of a file system that does not exist", async () => {
    await installCeph("", "[]");
    expect(await startDaemon().connect("1")).toMatchObject({
      "storage-classes": ["ceph-rbd"],
      warnings: [expect.stringContaining("One StorageClass is missing: there is no file system cephfs")],
    });
  });

  test.each([
    [{ "rbd-pool": "typo" }, "there is no pool typo"],
    [{ user: "other", key: key.replace("A", "B") }, "the monitors refuse the key of client.other"],
  ])("refuses %j before it creates anything", async (changes, reason) => {
    await expect(startDaemon().connect("1", changes)).rejects.toThrow(reason);
    expect(node.server.paths()).toEqual([]);
  });

  test("refuses another service at a monitor's address, unless the check is off", async () => {
    greeting = "SSH-2.0\n";
    const { connect } = startDaemon();
    await expect(connect("1")).rejects.toThrow(/^no monitor answers: .* is not a monitor of Ceph$/);
    expect(await connect("2", { check: false })).toMatchObject({ "storage-classes": ["ceph-rbd", "cephfs"] });
  });

  test.each([{ user: "a --conf=/x" }, { monitors: ["a --keyring=/x"] }, { "rbd-pool": "--help" }])(
    "rejects %j, which the command would read as an option",
    (changes) => expect(() => startDaemon().connect("1", changes)).toThrow("must not be empty"),
  );

  test("keeps the drivers' settings when Kubernetes refuses to change a class", async () => {
    const { connect } = startDaemon();
    await connect("1");
    node.server.refuse(rbdClass);
    await expect(connect("2", { user: "other" })).rejects.toThrow("cannot apply storageclasses/ceph-rbd");
    expect(node.server.paths()).toEqual(allObjects);
    expect(await readSecret()).toMatchObject({ stringData: { userID: "admin" } });
    expect(node.journal.unfinished()).toEqual([]);
  });

  test("deletes its new objects when a later one is refused", async () => {
    node.server.refuse(allObjects.at(-1));
    await expect(startDaemon().connect("1")).rejects.toThrow("cannot apply configmaps/ceph-csi/ceph-config");
    expect(node.server.paths()).toEqual([namespace]);
  });

  test("can be cancelled", async () => {
    const { boundary, reached, release } = holdAt(3, "before-run");
    const { runner, connect } = startDaemon(boundary);
    const result = connect("1");
    await reached;
    expect(runner.cancel(runner.current()?.id ?? "")).toBe(true);
    release();
    await expect(result).rejects.toThrow("it was cancelled");
    expect(node.server.paths()).toEqual([]);
  });

  const points = [0, 1, 2, 3].flatMap((step) => [[step, "before-run"] as const, [step, "after-run"] as const]);
  test.each(points)("is finished or leaves nothing after a kill at step %i, %s", async (step, moment) => {
    const { boundary, reached } = holdAt(step, moment);
    void startDaemon(boundary).connect("1");
    await reached;
    expect(node.recorded()).not.toContain(key);
    const { runner, connect } = startDaemon();
    await runner.recover();
    expect(node.journal.unfinished()).toEqual([]);
    expect(node.server.paths()).toEqual(step === 3 ? allObjects : []);
    // The client repeats its request and gets the outcome. After a failure, the user runs the command again.
    if (step < 3) await expect(connect("1")).rejects.toThrow("k8sd was stopped before it was complete");
    expect(await connect(step < 3 ? "2" : "1")).toMatchObject({ "storage-classes": ["ceph-rbd", "cephfs"] });
    expect(await readSecret()).toMatchObject({ stringData: { userKey: key } });
  });
});

function readSecret() {
  const ref = { namespace: "ceph-csi", name: "ceph-csi-secret" };
  return node.kube.get(secrets, ref, { signal: AbortSignal.timeout(60_000) });
}

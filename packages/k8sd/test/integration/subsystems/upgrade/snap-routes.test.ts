import { mkdir, mkdtempDisposable, readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { createLogger } from "@k8sd/lib/log.ts";
import { describe, expect, test } from "vitest";
import { createRun } from "../../../../src/core/host/run.ts";
import { createSnapPackage } from "../../../../src/core/host/snap-package.ts";
import type { MemberState } from "../../../../src/core/ledger/records.ts";
import { holdRefresh } from "../../../../src/subsystems/upgrade/hold-refresh.ts";
import { snapRoutes } from "../../../../src/subsystems/upgrade/snap-routes.ts";
import { call, fakes, serve } from "../../core/http/fixtures.ts";

const routes = snapRoutes({
  refresh: async (target) => JSON.stringify(target),
  change: () => Promise.reject(new Error("no change is asked for")),
});
const headers = { "node-token": "node-token-secret" };
const signal = () => AbortSignal.timeout(60_000);

describe("snap/refresh", () => {
  test.each([
    [{ channel: "1.36/stable", revision: "", localPath: "" }, { channel: "1.36/stable" }],
    [{ revision: "42" }, { revision: "42" }],
    [{ localPath: "/k8s.snap" }, { localPath: "/k8s.snap" }],
  ])("starts a refresh for %j", async (body, target) => {
    await using server = await serve(fakes({ routes }));
    const { json } = await call(server.socket, "POST", "/1.0/snap/refresh", { body, headers });
    expect(json.metadata).toEqual({ changeId: JSON.stringify(target) });
  });

  test.each([
    [{}, "empty snap refresh target"],
    [{ channel: "a", revision: "1" }, "only one of localPath, channel or revision can be specified"],
    [{ localPath: "--classic" }, "localPath must be an absolute path"],
  ])("refuses %j", async (body, reason) => {
    await using server = await serve(fakes({ routes }));
    const { status, json } = await call(server.socket, "POST", "/1.0/snap/refresh", { body, headers });
    expect([status, json.error]).toEqual([400, `invalid refresh options: ${reason}`]);
  });
});

describe("the snap of k8sd", () => {
  test("is refreshed by the program snap, and snapd knows the state of the change", async () => {
    await using root = await mkdtempDisposable(join(tmpdir(), "snapd-"));
    const program = join(root.path, "bin/snap");
    await mkdir(dirname(program));
    await writeFile(program, `#!/bin/sh\necho "$@" >>${root.path}/calls\necho 77\n`, { mode: 0o755 });
    await mkdir(join(root.path, "run"));
    const snapd = createServer(({ url }, answer) => {
      const found = url === "/v2/changes/77";
      const result = found
        ? { id: "77", status: "Error", ready: true, err: "no space" }
        : { message: "cannot find change" };
      answer.writeHead(found ? 200 : 404).end(JSON.stringify({ type: found ? "sync" : "error", result }));
    });
    await new Promise<void>((done) => snapd.listen(join(root.path, "run/snapd.socket"), done));
    const snap = createSnapPackage(
      root.path,
      "k8s_two",
      createRun({ PATH: `${join(root.path, "bin")}:/usr/bin:/bin` }),
    );
    for (const target of [{ channel: "edge" }, { revision: "9" }, { localPath: "/a b.snap" }]) {
      expect(await snap.refresh(target, signal())).toBe("77");
    }
    const members = [{ state: "active" }, { state: "leaving" }] as { state: MemberState }[];
    const hold = holdRefresh(snap, { members: () => members, log: createLogger("silent") });
    await hold.reconcile(signal());
    members.push({ state: "active" });
    for (const _time of [1, 2]) await hold.reconcile(signal());
    expect((await readFile(join(root.path, "calls"), "utf8")).trim().split("\n")).toEqual([
      "refresh k8s_two --amend --channel=edge --no-wait",
      "refresh k8s_two --amend --revision=9 --no-wait",
      "install /a b.snap --classic --dangerous --name k8s_two --no-wait",
      "refresh --hold=72h k8s_two",
    ]);
    expect(await snap.change("77", signal())).toEqual({ status: "Error", ready: true, error: "no space" });
    await expect(snap.change("../x", signal())).rejects.toMatchObject({ message: "cannot find change" });
    snapd.close();
  });
});

import type { ClusterStatus, OperationStatus } from "@k8sd/api-types";
import { describe, expect, test } from "vitest";
import { historyOf, tasksOf } from "../../../../src/subsystems/agent-api/history.ts";
import { conditionsOf, phaseOf, requireNoUpgrade, withTimes } from "../../../../src/subsystems/agent-api/phase.ts";

const operation = (kind: string, state: OperationStatus["state"], minute = 0): OperationStatus => ({
  id: `${kind}-${minute}`,
  kind,
  state,
  "request-id": "r",
  "started-at": `2026-08-21T10:0${minute}:00.000Z`,
  ...(state === "running" ? {} : { "finished-at": `2026-08-21T10:0${minute}:30.000Z` }),
  ...(state === "failed" ? { error: "no disk" } : {}),
});

describe("the phase", () => {
  test.each([
    ["NotInitialised", [], false],
    ["Provisioning", [operation("bootstrap", "running")], false],
    ["Provisioning", [operation("bootstrap", "undoing")], false],
    ["Failed", [operation("bootstrap", "failed")], false],
    ["Provisioned", [operation("bootstrap", "done")], true],
    ["Provisioned", [operation("configure", "running", 1), operation("bootstrap", "done")], true],
    ["Deleting", [operation("leave", "running", 1), operation("bootstrap", "done")], true],
    ["Deleted", [operation("leave", "done", 1), operation("bootstrap", "cancelled")], false],
    ["Failed", [operation("leave", "failed", 1), operation("bootstrap", "done")], true],
    // The operations before are forgotten after a while.
    ["Provisioned", [operation("configure", "done", 1)], true],
  ] as const)("is %s", (phase, operations, isMember) => {
    expect(phaseOf({ operations, isMember })).toBe(phase);
  });

  test.each([
    ["Upgrading", "running"],
    ["Provisioned", "done"],
    ["Failed", "failed"],
  ] as const)("is %s while an upgrade is %s", (phase, upgrade) => {
    const state = { operations: [operation("bootstrap", "done")], isMember: true, upgrade: { phase: upgrade } };
    expect(phaseOf(state)).toBe(phase);
    const failures = conditionsOf(state, undefined).filter(({ type }) => type === "UpgradeSuccess");
    expect(failures.length).toBe(upgrade === "failed" ? 1 : 0);
  });

  test.each([
    ["Upgrading", "running", undefined],
    ["Failed", "failed", undefined],
    ["Upgrading", "done", { phase: "running" }],
    ["Provisioned", "done", { phase: "done" }],
    ["Upgrading", "running", { phase: "failed" }],
  ] as const)("is %s when the beginning of an upgrade is %s", (phase, state, upgrade) => {
    const operations = [operation("upgrade", state, 1), operation("bootstrap", "done")];
    expect(phaseOf({ operations, isMember: true, upgrade })).toBe(phase);
    const types = conditionsOf({ operations, isMember: true, upgrade }, undefined).map(({ type }) => type);
    expect(types.filter((type) => type.endsWith("Success"))).toEqual(phase === "Failed" ? ["UpgradeSuccess"] : []);
    expect(historyOf(operations, [], upgrade).length).toBe(2);
    const change = () => requireNoUpgrade({ operations, isMember: true, upgrade });
    if (phase === "Upgrading") expect(change).toThrow("it is being upgraded");
    else expect(change).not.toThrow();
  });

  test("is Deleted after a client has deleted what a failed creation left", () => {
    const operations = [operation("bootstrap", "failed")];
    const state = { operations, isMember: false, dismissed: "bootstrap-0" };
    expect(phaseOf(state)).toBe("Deleted");
    expect(conditionsOf(state, undefined).map(({ type }) => type)).not.toContain("InstallSuccess");
  });
});

describe("conditions", () => {
  const at = "2026-08-21T10:00:00.000Z";
  const condition = (name: string, ok: boolean) => ({ name, ok, reason: "R", message: "m", "observed-at": at });
  const status = (conditions: readonly ReturnType<typeof condition>[]) =>
    ({ ready: conditions.every(({ ok }) => ok), network: { enabled: true }, conditions }) as unknown as ClusterStatus;
  const of = (conditions: readonly ReturnType<typeof condition>[]) =>
    Object.fromEntries(
      conditionsOf({ operations: [], isMember: true }, status(conditions)).map(({ type, status: value }) => [
        type,
        value,
      ]),
    );

  test("are those of the node's status", () => {
    const all = [condition("DatastoreAnswers", true), condition("APIServerReady", true), condition("NodeReady", false)];
    expect(of(all)).toEqual({
      ClusterReady: "False",
      ControlPlaneReady: "True",
      NodeReady: "False",
      CniAddonReady: "False",
    });
  });

  test("name the reason of a failed creation", () => {
    const [last] = conditionsOf({ operations: [operation("bootstrap", "failed")], isMember: false }, undefined).slice(
      -1,
    );
    expect(last).toMatchObject({ type: "InstallSuccess", status: "False", message: "no disk", severity: "Error" });
  });

  test("keep the time of their last change", () => {
    const ready = { type: "NodeReady", status: "True" } as const;
    const first = withTimes([ready], [], 0);
    const same = withTimes([ready], first, 5_000);
    const changed = withTimes([{ ...ready, status: "False" }], same, 9_000);
    expect(
      [first, same, changed].map(([{ lastTransitionTime } = { lastTransitionTime: "" }]) => lastTransitionTime),
    ).toEqual([0, 0, 9_000].map((time) => new Date(time).toISOString()));
  });
});

describe("the history", () => {
  test("has everything that was done, by any client", () => {
    const removed = { ...operation("bootstrap", "cancelled"), "finished-at": "2026-08-21T10:05:20.000Z" };
    const operations = [operation("leave", "done", 5), operation("configure", "failed", 2), removed];
    const refresh = { actor: "root", action: "certificates.refresh", details: {} };
    const audit = [
      { ...refresh, outcome: "ok", at: Date.parse("2026-08-21T10:03:01.000Z") },
      { ...refresh, outcome: "begun", at: Date.parse("2026-08-21T10:03:00.000Z") },
    ];
    expect(historyOf(operations, audit).map(({ operation: name, Status }) => `${name}: ${Status}`)).toEqual([
      "Install: Completed",
      "Patch: Failed",
      "Reset Certs: Completed",
      "Reset: Completed",
    ]);
  });

  test("has the output of each task", () => {
    const event = { operation: "o", kind: "bootstrap", step: 1, of: 2, title: "Check the host", elapsedMs: 3 };
    const events = [
      { ...event, state: "started" as const },
      { ...event, state: "progress" as const, note: "took a free range" },
      { ...event, state: "progress" as const, note: "1/2" },
      { ...event, state: "progress" as const, note: "2/2" },
      { ...event, state: "failed" as const },
      { ...event, state: "undone" as const },
    ];
    expect(tasksOf({ operation: operation("bootstrap", "failed"), events })).toEqual([
      { name: "Check the host", status: "failed", output: ["took a free range", "no disk"], milliseconds: "3" },
    ]);
  });
});

import { describe, expect, test } from "vitest";
import { withRecentRestarts } from "../../../../src/core/host/services/recent-restarts.ts";
import type { ServiceStatus } from "../../../../src/core/host/services/service-manager.ts";
import { createServicesObserver } from "../../../../src/subsystems/status/observe-services.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";

const node = aBootstrapInput({ kubernetes: true });

function machine() {
  const state = { minute: 0, ageMs: 0, statuses: {} as Record<string, ServiceStatus> };
  const manager = {
    statuses: async (names: readonly string[]) =>
      names.map((name) => state.statuses[name] ?? { state: "running", restarts: 0 }),
    logs: async (name: string) => ["Starting", `Error: ${name} is broken`],
    unitOf: (name: string) => `k8s-${name}.service`,
  };
  const services = withRecentRestarts(manager as never, () => state.minute * 60_000);
  const observe = createServicesObserver(services, async (_pid, now) => now - state.ageMs);
  return (statuses: Record<string, ServiceStatus>, more: { minute?: number; ageMs?: number } = {}) => {
    Object.assign(state, { statuses }, more);
    return observe(node, AbortSignal.timeout(10_000));
  };
}

const crashed = (restarts: number, reason = "exit code 1"): ServiceStatus => ({ state: "starting", restarts, reason });
const running = (restarts: number): ServiceStatus => ({ state: "running", restarts, pid: 7 });

describe("the observer of services", () => {
  test("reports a crash loop with its log line, and leaves out the services that need the crashing one", async () => {
    const all = { "k8s-datastore": crashed(150), "kube-apiserver": crashed(9), "kube-scheduler": crashed(4) };
    expect((await machine()(all)).running).toMatchObject({
      reason: "CrashLoop",
      message:
        "k8s-datastore is in a crash loop (150 restarts, exit code 1); its log says: Error: k8s-datastore is broken. See 'journalctl -u k8s-k8s-datastore.service'",
    });
  });

  test("does not call a single crash a loop, nor blame the log for a kill", async () => {
    const { running } = await machine()({ kubelet: crashed(1, "killed because memory ran out") });
    expect(running).toMatchObject({
      reason: "NotRunning",
      message: "kubelet is starting (killed because memory ran out). See 'journalctl -u k8s-kubelet.service'",
    });
  });

  test("reports a loop also in the moment between two crashes, then a note until the service is stable", async () => {
    const look = machine();
    await look({});
    expect((await look({ kubelet: running(5) }, { ageMs: 300 })).running).toMatchObject({ reason: "CrashLoop" });
    expect(await look({ kubelet: running(5) }, { ageMs: 40_000 })).toMatchObject({
      running: { ok: true },
      stable: {
        harmless: true,
        message: expect.stringMatching(/^kubelet is running, but crashed 5 times .* is broken/),
      },
    });
    expect((await look({ kubelet: running(5) }, { ageMs: 130_000 })).stable).toBeUndefined();
  });

  test("forgets crashes after ten minutes, and after a restart by hand", async () => {
    const well = { running: { ok: true }, stable: undefined };
    const look = machine();
    await look({});
    await look({ kubelet: running(5) });
    expect(await look({ kubelet: running(6) }, { minute: 11 })).toMatchObject(well);
    await look({ kubelet: running(12) });
    expect(await look({ kubelet: running(0) })).toMatchObject(well);
  });
});

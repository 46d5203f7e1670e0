import { AppError } from "@k8sd/lib/app-error.ts";
import { describe, expect, test } from "vitest";
import { createLeasesObserver, type LeaseHolders } from "../../../../src/subsystems/status/observe-leases.ts";

const start = Date.parse("2026-01-01T12:00:00Z");
const alone: LeaseHolders = { name: "n1", isControlPlane: true, hasOtherControlPlanes: false };
const several: LeaseHolders = { ...alone, hasOtherControlPlanes: true };

/** For each lease: its time, in seconds after the start, when the test's clock shows the given second. */
type Renewals = Readonly<Record<string, ((second: number) => number) | undefined>>;

const renews =
  (skew = 0) =>
  (second: number) =>
    second - (second % 2) + skew;

function cluster(renewals: Renewals, { heartbeat = -3_600, withoutElection = "", hangsAt = 3_600 } = {}) {
  const all: Renewals = { "kube-scheduler": renews(), "kube-controller-manager": renews(), n1: renews(), ...renewals };
  const clock = { second: 0 };
  const time = (second: number): string => new Date(start + second * 1000).toISOString();
  const get = async ({ plural }: { plural: string }, { name }: { name: string }) => {
    if (plural === "nodes") return { status: { conditions: [{ type: "Ready", lastHeartbeatTime: time(heartbeat) }] } };
    const renewed = all[name]?.(clock.second);
    if (renewed === undefined) throw new AppError("not-found", "no such lease");
    return { spec: { holderIdentity: "n2_1234", leaseDurationSeconds: 30, renewTime: time(renewed) } };
  };
  const observe = createLeasesObserver({
    services: { unitOf: (name) => `k8s-${name}.service` },
    leaderLease: async (name) => (name === withoutElection ? undefined : { namespace: "kube-system", name }),
    findApiFault: async () => (clock.second >= hangsAt ? "does not respond" : undefined),
    now: () => start + clock.second * 1000,
    monotonic: () => clock.second * 1000,
    pause: async (ms) => {
      clock.second += ms / 1000;
    },
  });
  return { clock, look: (holders = alone) => observe(holders, { get } as never, AbortSignal.timeout(10_000)) };
}

describe("the observer of leases", () => {
  test("accepts fresh leases without waiting", async () => {
    const { clock, look } = cluster({});
    expect(await look(several)).toMatchObject({ ok: true });
    expect(clock.second).toBe(0);
  });

  test("names a component that has stopped renewing, the effect and the command", async () => {
    const { clock, look } = cluster({ "kube-scheduler": () => 0 });
    clock.second = 39;
    expect(await look()).toMatchObject({ ok: true });
    clock.second = 41;
    expect((await look()).message).toBe(
      "kube-scheduler has not renewed its lease for 41 s, so new Pods are not scheduled. If this lasts, read its log and run 'systemctl restart k8s-kube-scheduler.service'",
    );
  });

  test.each([-600, 600])("accepts a leader whose clock differs by %i s, and waits for it only once", async (skew) => {
    const { clock, look } = cluster({ "kube-scheduler": renews(skew) });
    expect(await look(several)).toMatchObject({ ok: true });
    expect(clock.second).toBe(2);
    clock.second = 30;
    expect(await look(several)).toMatchObject({ ok: true });
    expect(clock.second).toBe(30);
  });

  test.each([-600, 600])("reports a silent leader on another node whose lease has the time %i s", async (at) => {
    const { clock, look } = cluster({ "kube-controller-manager": () => at });
    expect((await look(several)).message).toMatch(/^kube-controller-manager has not renewed .* read its log on n2 /);
    const { second } = clock;
    expect(await look(several)).toMatchObject({ ok: false });
    expect(clock.second).toBe(second);
  });

  test("reports a lease that stands still after the clock was set back", async () => {
    const { clock, look } = cluster({ "kube-scheduler": () => 3_600 });
    expect(await look()).toMatchObject({ ok: true });
    clock.second = 41;
    expect((await look()).message).toContain("has not renewed its lease for 41 s");
  });

  test("expects a first leader, unless leader election is off", async () => {
    const none = { "kube-scheduler": undefined };
    expect((await cluster(none).look()).message).toMatch(/^kube-scheduler has no leader yet/);
    expect(await cluster(none, { withoutElection: "kube-scheduler" }).look()).toMatchObject({ ok: true });
  });

  test("asks a component without a lease, and waits as long for it", async () => {
    const { clock, look } = cluster({}, { withoutElection: "kube-scheduler", hangsAt: 1 });
    expect(await look()).toMatchObject({ ok: true });
    clock.second = 39;
    expect(await look()).toMatchObject({ ok: true });
    clock.second = 41;
    expect((await look()).message).toMatch(/^kube-scheduler does not respond, so new Pods are not scheduled/);
  });

  test("accepts a kubelet that has reported its Node after a boot, before it renews its lease", async () => {
    expect(await cluster({ n1: () => -600 }, { heartbeat: -1 }).look()).toMatchObject({ ok: true });
  });

  test("checks only kubelet on a worker, and points to the control plane first", async () => {
    const { look } = cluster({ n1: () => -600, "kube-scheduler": () => -600 });
    const { message } = await look({ ...several, isControlPlane: false });
    expect(message).toMatch(/^kubelet has not renewed its lease for 600 s.*'k8s status' on a control plane/);
    expect(message).not.toContain("kube-scheduler");
  });
});

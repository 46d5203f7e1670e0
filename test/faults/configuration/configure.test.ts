import { emptyClusterConfig } from "@k8sd/k8sd/core/config/types.ts";
import { planConfigure } from "@k8sd/k8sd/subsystems/configuration/change/plan.ts";
import { describe, expect, test } from "vitest";
import { bootstrap, k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { createFaultPoints, faultEnvironment } from "../points.ts";
import { createShared } from "../shared-hosts.ts";
import { hit, interrupted, victims } from "../victim.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const { steps } = planConfigure({ change: emptyClusterConfig(), until: 0, id: "" });
const cases = steps.flatMap(({ title }, step) =>
  (["before-run", "in-run", "after-run"] as const).flatMap((moment) =>
    victims.map((victim) => ({ title, step, moment, victim })),
  ),
);

describe.skipIf(reason !== undefined)("a change of the configuration, interrupted", () => {
  const shared = createShared(async () => {
    await using stack = new AsyncDisposableStack();
    const staged = await stagedForTests();
    const host = stack.use(await createNode({ staged, flags: ["--agent-only"], env: faultEnvironment }));
    await bootstrap(host);
    const owned = stack.move();
    const points = createFaultPoints(host);
    return { host, hosts: [host], points, [Symbol.asyncDispose]: () => owned.disposeAsync() };
  });

  test.each(cases)('$moment of "$title" by killing $victim', async ({ title: _title, ...fault }) => {
    const { host, points } = shared();
    const domain = async () => (await k8s(host, ["get", "dns.cluster-domain"])).stdout.trim();
    const before = await domain();
    const next = `${fault.moment}.${fault.victim === "k8sd" ? "k8sd" : "power"}`;
    const run = () => k8s(host, ["set", `dns.cluster-domain=${next}`]);
    const ended = await interrupted({ host, points, ...fault, run, fault: () => hit(host, fault.victim) });
    // The command dies with its host, so only an answer after the death of k8sd says what became of the change.
    const answered = fault.victim === "k8sd" && ended !== undefined;
    expect(answered ? [ended.exitCode === 0 ? next : before] : [before, next]).toContain(await domain());
    expect(await k8s(host, ["set", "dns.cluster-domain=again.local"])).toMatchObject({ exitCode: 0 });
    expect(await domain()).toBe("again.local");
  });
});

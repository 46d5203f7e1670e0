import type { ResponseOf } from "@k8sd/api-types";
import type { BoundaryMoment } from "@k8sd/k8sd/core/operations/fault-points.ts";
import { describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { callDaemon, createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { argumentsOf } from "../../scenarios/configuration/services.ts";
import { joins, joinToken } from "../../scenarios/membership/join/nodes.ts";
import { stagedForTests } from "../../stage.ts";
import { createFaultPoints, faultEnvironment } from "../points.ts";
import { createShared } from "../shared-hosts.ts";
import { hit, victims } from "../victim.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

interface Kind {
  readonly role: "worker" | "control plane";
  /** Two services in start order, each with a flag that changes. */
  readonly flags: readonly (readonly [service: string, flag: string])[];
  /** The first step to interrupt. */
  readonly from: number;
}

const kinds: readonly Kind[] = [
  {
    role: "worker",
    flags: [
      ["kubelet", "--event-burst"],
      ["kube-proxy", "--kube-api-burst"],
    ],
    from: 0,
  },
  {
    role: "control plane",
    flags: [
      ["kube-apiserver", "--max-requests-inflight"],
      ["kubelet", "--event-burst"],
    ],
    // 'k8s set' itself is an operation of one step, which a fault point at the first step would hold.
    from: 1,
  },
];

const commit = 2;
const moments: readonly BoundaryMoment[] = ["before-run", "in-run", "after-run"];

for (const { role, flags, from } of kinds) {
  const titles = [...flags.map(([service]) => `Change the settings of ${service}`), "Keep the new configuration"];
  const cases = [...titles, "Take it up in k8sd"].flatMap((title, step) =>
    moments
      // Before its first step the update has changed nothing.
      .filter((moment) => step >= from && (step > 0 || moment !== "before-run"))
      .flatMap((moment) => victims.map((victim) => ({ title, step, moment, victim }))),
  );

  describe.skipIf(reason !== undefined)(`an update of a ${role}`, () => {
    const shared = createShared(async () => {
      await using stack = new AsyncDisposableStack();
      const staged = await stagedForTests();
      const network = stack.use(await createNodeNetwork(staged));
      const create = async (name: string) =>
        stack.use(await createNode({ name, staged, network, env: faultEnvironment }));
      const controlPlane = await create("n1");
      await bootstrap(controlPlane, "cluster-config: { network: { enabled: true } }\n");
      await becomesReady(controlPlane);
      let host = controlPlane;
      if (role === "worker") {
        host = await create("w1");
        await joins(host, "w1", await joinToken(controlPlane, "w1", "--worker"));
        await becomesReady(host);
      }
      const owned = stack.move();
      const points = createFaultPoints(host);
      const hosts = [controlPlane, host];
      return { controlPlane, host, hosts, points, [Symbol.asyncDispose]: () => owned.disposeAsync() };
    });
    let value = 100;

    async function configure(): Promise<void> {
      value += 1;
      const settings = flags.map(([service, flag]) => `annotations=k8sd/v1alpha/args/${service}=${flag}=${value}`);
      const { exitCode, stderr } = await k8s(shared().controlPlane, ["set", ...settings]);
      expect(exitCode, stderr).toBe(0);
    }

    /** The value of each flag in the argument file and in the running process. */
    async function values(): Promise<readonly (string | undefined)[]> {
      const { host } = shared();
      const found = flags.map(async ([service, flag]) => {
        const texts = [await argumentsOf(host, service), await commandLine(host, service)];
        return texts.map((text) => new RegExp(`^${flag}="?(\\d+)"?$`, "m").exec(text)?.[1]);
      });
      return (await Promise.all(found)).flat();
    }

    async function isUpdating(): Promise<boolean> {
      const { metadata } = await callDaemon(shared().host, "GET", "/1.0/k8sd/operations");
      return (metadata as ResponseOf<"listOperations">).operations.some(({ state }) => state === "running");
    }

    const all = (number: number) => flags.flatMap(() => [`${number}`, `${number}`]);

    test.each(cases)('is undone or completed when $victim fails $moment of "$title"', async (interruption) => {
      const { step, moment, victim } = interruption;
      const { host, points } = shared();
      const within = { timeout: 120_000, interval: 200 };
      // New hosts, also those after a failed case, have no value yet.
      if ((await values()).includes(undefined)) {
        await configure();
        await expect.poll(values, within).toEqual(all(value));
      }
      // The services run with the last value before its update ends, and the fault point must not catch that update.
      await expect.poll(isUpdating, within).toBe(false);
      await points.hold(step, moment);
      await configure();
      await points.reached(step, moment);
      // Holds the next attempt, so that the state before it can be seen.
      await points.hold(0, "before-run");
      await hit(host, victim);
      await points.release(step, moment);
      await waitForDaemon(host);
      const isCommitted = step > commit || (step === commit && moment !== "before-run");
      if (!isCommitted) {
        await points.reached(0, "before-run");
        expect(await values()).toEqual(all(value - 1));
      }
      await points.clear();
      await expect.poll(values, within).toEqual(all(value));
      await becomesReady(host, "120s");
      expect(await values()).toEqual(all(value));
    });
  });
}

/** The arguments of a service's process, one per line; empty when it does not run. */
async function commandLine(host: Host, service: string): Promise<string> {
  const { stdout } = await host.run("systemctl", "show", "--property=MainPID", "--value", `k8s-${service}`);
  const { stdout: text } = await host.tryRun(["cat", `/proc/${stdout.trim()}/cmdline`]);
  return text.replaceAll("\0", "\n");
}

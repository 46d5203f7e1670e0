import { datastoreService, type LocalNode } from "@k8sd/k8sd/core/node/record.ts";
import type { BoundaryMoment } from "@k8sd/k8sd/core/operations/fault-points.ts";
import { type BootstrapStep, planBootstrap } from "@k8sd/k8sd/subsystems/membership/bootstrap/plan.ts";
import { describe, expect, test } from "vitest";
import { aBootstrapInput } from "../../../packages/k8sd/test/support/bootstrap-input.ts";
import { becomesReady, bootstrap, daemonState, k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { scanHost } from "../../hosts/scan.ts";
import type { Host, HostSnapshot } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { createFaultPoints, type FaultPoints, faultEnvironment } from "../points.ts";
import { shareBetweenTests } from "../shared-hosts.ts";
import { everything, hit, interrupted, kill, type Victim } from "../victim.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

type BootstrapVictim = Victim | "k8s-datastore";

interface Kind {
  readonly name: string;
  readonly kubernetes: boolean;
  readonly moments: readonly BoundaryMoment[];
  readonly victims: readonly BootstrapVictim[];
  /** The first step to interrupt. Earlier steps are the same as without Kubernetes. */
  readonly from: BootstrapStep["title"] | undefined;
  /** True if the undo is interrupted too. */
  readonly undo: boolean;
}

/**
 * `npm test` interrupts every step once without Kubernetes, and cuts the power before and after the commit with it.
 * `pnpm test:faults` tries every boundary with every victim.
 */
const kinds: readonly Kind[] = [
  {
    name: "without Kubernetes",
    kubernetes: false,
    moments: everything ? ["before-run", "in-run", "after-run"] : ["in-run"],
    victims: everything ? ["k8sd", "k8s-datastore", "the power"] : ["k8sd", "k8s-datastore"],
    from: undefined,
    undo: true,
  },
  {
    name: "with Kubernetes",
    kubernetes: true,
    moments: ["in-run"],
    victims: everything ? ["k8sd", "k8s-datastore", "the power"] : ["the power"],
    from: everything ? "Start kube-apiserver, containerd" : "Open the cluster listener",
    undo: everything,
  },
];

interface Interruption {
  readonly step: number;
  readonly title: string;
  readonly moment: BoundaryMoment;
  readonly victim: BootstrapVictim;
}

function firstOf(steps: readonly BootstrapStep[], { from }: Kind): number {
  const first = from === undefined ? 0 : steps.findIndex(({ title }) => title === from);
  expect(first).toBeGreaterThanOrEqual(0);
  return first;
}

/** Returns all interruptions of the plan. The datastore can be killed only after the step that starts it. */
function interruptions(input: LocalNode, kind: Kind): readonly Interruption[] {
  const { steps } = planBootstrap(input, "generated");
  const first = firstOf(steps, kind);
  const store = datastoreService(input.spec);
  const started = steps.findIndex(
    ({ kind, args }) => kind === "start-services" && args?.services.includes(store ?? ""),
  );
  return steps.flatMap(({ title }, step) =>
    step < first
      ? []
      : kind.moments.flatMap((moment) =>
          kind.victims
            .filter((victim) => victim !== "k8s-datastore" || step > started)
            .map((victim) => ({ step, title, moment, victim })),
        ),
  );
}

for (const kind of kinds) {
  const input = aBootstrapInput({ kubernetes: kind.kubernetes });
  const { steps } = planBootstrap(input, "generated");
  const flags = kind.kubernetes ? [] : ["--agent-only"];

  describe.skipIf(reason !== undefined)(`bootstrap ${kind.name}`, () => {
    let host: Host;
    let points: FaultPoints;
    let before: HostSnapshot;

    async function fresh(): Promise<void> {
      await host?.[Symbol.asyncDispose]();
      host = await createNode({ staged: await stagedForTests(), env: faultEnvironment, flags });
      points = createFaultPoints(host);
      before = await host.snapshot();
    }
    shareBetweenTests({
      make: (stack) => {
        stack.defer(() => host?.[Symbol.asyncDispose]());
        return fresh();
      },
      hosts: () => [host],
    });

    /** Checks that the host is either a working member or has nothing left of the bootstrap. */
    async function isMemberOrClean(): Promise<"member" | "clean"> {
      const known = await k8s(host, ["local-node-status"]);
      if (known.exitCode === 0) {
        await becomesReady(host);
        return "member";
      }
      expect(known.stderr).toContain("not part of a Kubernetes cluster");
      const left = (await scanHost(host, before)).filter((line) => !daemonState.test(line));
      expect(left).toEqual([]);
      return "clean";
    }

    async function interrupt({ step, moment, victim }: Omit<Interruption, "title">): Promise<void> {
      const run = () => k8s(host, ["bootstrap", "--address", host.address, "--timeout", "120s"]);
      const fault = () => (victim === "k8s-datastore" ? kill(host, "k8s-k8s-datastore") : hit(host, victim));
      await interrupted({ host, points, step, moment, run, fault });
    }

    test.each(interruptions(input, kind))(
      'completes or cleans up when $victim fails $moment of "$title"',
      async (interruption) => {
        await interrupt(interruption);
        if ((await isMemberOrClean()) === "member") await fresh();
      },
    );

    const undone = steps.map(({ title }, step) => ({ title, step })).slice(firstOf(steps, kind));
    test.each(kind.undo ? undone : [])('cleans up when k8sd is killed in the undo of "$title"', async ({ step }) => {
      await points.fail(steps.length - 1, "before-run");
      await interrupt({ step, moment: "before-undo", victim: "k8sd" });
      expect(await isMemberOrClean()).toBe("clean");
    });

    test("succeeds on a host with earlier failed attempts", async () => {
      await bootstrap(host);
      await becomesReady(host);
    });
  });
}

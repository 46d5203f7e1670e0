import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { expectAgreement } from "../../expect-agreement.ts";
import { becomesReady, bootstrap, daemonState } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import { scanHost } from "../../hosts/scan.ts";
import type { Host, HostSnapshot } from "../../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { join, joins, joinToken } from "../../scenarios/membership/join/nodes.ts";
import { stagedForTests } from "../../stage.ts";
import { createFaultPoints, type FaultPoints, faultEnvironment } from "../points.ts";
import { everything, hit, kill } from "../victim.ts";
import { isUnspent, type JoinRole, joinSteps, stepOf } from "./join-setup.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

type Victim = "k8sd of the node" | "the power of the node" | "k8sd of the cluster" | "the datastore of the cluster";

const nodeVictims: readonly Victim[] = ["k8sd of the node", "the power of the node"];
const clusterVictims: readonly Victim[] = ["k8sd of the cluster", "the datastore of the cluster"];

interface Kind {
  readonly role: JoinRole;
  readonly kubernetes: boolean;
  /** The first step to interrupt. Earlier steps are the same as without Kubernetes. */
  readonly from: string | undefined;
  readonly victims: readonly Victim[];
  /** The only step after which `npm test` repeats the join with the same token. */
  readonly resumedAt: string;
}

const both: readonly Victim[] = [...nodeVictims, ...clusterVictims];
const kinds: readonly Kind[] = [
  {
    role: "control plane",
    kubernetes: false,
    from: undefined,
    victims: everything ? both : ["k8sd of the node", "the datastore of the cluster"],
    resumedAt: "Join the datastore",
  },
  {
    role: "worker",
    kubernetes: false,
    from: undefined,
    victims: everything ? both : ["k8sd of the node"],
    resumedAt: "Write certificates",
  },
  ...(everything
    ? ([
        {
          role: "control plane",
          kubernetes: true,
          from: "Start kube-apiserver",
          victims: both,
          resumedAt: "Wait for kube-controller-manager",
        },
        { role: "worker", kubernetes: true, from: "Start containerd", victims: both, resumedAt: "Wait for kubelet" },
      ] as const)
    : []),
];

for (const kind of kinds) {
  const { role, kubernetes } = kind;
  const { titles, commit } = joinSteps(role, kubernetes);
  const first = kind.from === undefined ? 0 : stepOf(role, kubernetes, kind.from);
  const engine = role === "worker" ? "" : "datastore-type: etcd\n";
  const config = `${engine}${kubernetes ? "cluster-config: { network: { enabled: true } }\n" : ""}`;
  const datastore = role === "worker" ? "k8s-k8s-datastore" : "k8s-etcd";

  describe.skipIf(reason !== undefined)(`join of a ${role}${kubernetes ? " with Kubernetes" : ""}`, () => {
    let network: Network | undefined;
    let founder: Host;
    let node: Host;
    let points: FaultPoints;
    let before: HostSnapshot;

    const flags = kubernetes ? [] : ["--agent-only"];
    async function fresh(): Promise<void> {
      await remove();
      const staged = await stagedForTests();
      network = await createNodeNetwork(staged);
      const create = () => createNode({ staged, network: network as Network, flags, env: faultEnvironment });
      [founder, node] = await Promise.all([create(), create()]);
      points = createFaultPoints(node);
      before = await node.snapshot();
      await bootstrap(founder, config === "" ? undefined : config);
      if (kubernetes) await becomesReady(founder);
    }
    async function remove(): Promise<void> {
      await Promise.all([node?.[Symbol.asyncDispose](), founder?.[Symbol.asyncDispose]()]);
      await network?.[Symbol.asyncDispose]();
      network = undefined;
    }
    beforeAll(fresh);
    afterAll(remove);

    const end: Readonly<Record<Victim, () => Promise<void>>> = {
      "k8sd of the node": () => hit(node, "k8sd"),
      "the power of the node": () => hit(node, "the power"),
      "k8sd of the cluster": () => kill(founder, "k8sd"),
      "the datastore of the cluster": () => kill(founder, datastore),
    };
    const token = () => (role === "worker" ? joinToken(founder, "n2", "--worker") : joinToken(founder, "n2"));
    const interruptions = (only?: string) =>
      kind.victims.flatMap((victim) =>
        titles.flatMap((title, step) => {
          if (step < first || step >= commit || (only !== undefined && !title.startsWith(only))) return [];
          // Two etcd members need each other. `npm test` kills the cluster's side only in the steps that involve both.
          const matters = everything || nodeVictims.includes(victim) || /datastore|Wait for etcd/.test(title);
          return matters ? [{ title, step, victim }] : [];
        }),
      );

    /** Checks that the join left nothing behind: in the ledger, etcd, Kubernetes, the token and on the node's disk. */
    async function expectRemovedFrom(): Promise<void> {
      await waitForDaemon(node);
      await waitForDaemon(founder);
      await expectAgreement([founder]);
      await isUnspent(founder, "n2");
      expect((await scanHost(node, before)).filter((line) => !daemonState.test(line))).toEqual([]);
    }

    /** Kills the victim while the join is held in the step. Returns the result of the join command. */
    async function interrupt(step: number, victim: Victim, joinToken: string) {
      await points.hold(step, "in-run");
      const running = join(node, "n2", joinToken).catch(() => undefined);
      await points.reached(step, "in-run");
      await end[victim]();
      await points.release(step, "in-run");
      const ended = await running;
      await waitForDaemon(node);
      await points.clear();
      return ended;
    }

    test.each(interruptions())('is undone when $victim fails in "$title"', async ({ step, victim }) => {
      // After a failure of the cluster's side the join continues, so this test makes it fail at the end.
      if (clusterVictims.includes(victim)) await points.fail(commit, "before-run");
      const ended = await interrupt(step, victim, await token());
      // The join reached the failing step and did not just time out.
      if (clusterVictims.includes(victim)) expect(ended?.stderr).toContain("fault injected");
      await expectRemovedFrom();
    });

    test.each(interruptions(everything ? undefined : kind.resumedAt))(
      'succeeds with the same token after $victim failed in "$title"',
      async ({ step, victim }) => {
        const same = await token();
        const ended = await interrupt(step, victim, same);
        if (clusterVictims.includes(victim)) expect(ended).toMatchObject({ exitCode: 0 });
        else await joins(node, "n2", same);
        if (role === "control plane") await becomesReady(node, kubernetes ? "180s" : "60s");
        await expectAgreement([founder, node]);
        await fresh();
      },
    );

    test("is finished by the next start when k8sd of the node is killed before the last step", async () => {
      const once = await token();
      await points.hold(commit, "before-run");
      const running = join(node, "n2", once);
      await points.reached(commit, "before-run");
      await kill(node, "k8sd");
      await points.clear();
      await waitForDaemon(node);
      // The waiting command reports the result.
      const ended = await running;
      expect(ended, ended.stderr).toMatchObject({ exitCode: 0 });
      if (role === "control plane") await becomesReady(node, kubernetes ? "180s" : "60s");
      await expectAgreement([founder, node]);
    });
  });
}

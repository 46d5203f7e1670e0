import { decodeJoinToken, encodeJoinToken } from "@k8sd/k8sd/core/ledger/join-token.ts";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { expectAgreement } from "../../expect-agreement.ts";
import { bootstrap, daemonState } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import { scanHost } from "../../hosts/scan.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { join, joins, joinToken } from "../../scenarios/membership/join/nodes.ts";
import { type Staged, stagedForTests } from "../../stage.ts";
import { createFaultPoints, type FaultPoints, faultEnvironment } from "../points.ts";
import { isUnspent, type JoinRole, joinSteps } from "./join-setup.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

function stepsToTry(role: JoinRole): readonly { readonly title: string; readonly step: number }[] {
  return joinSteps(role, false).titles.map((title, step) => ({ title, step }));
}

describe.skipIf(reason !== undefined)("join to three control planes", () => {
  let staged: Staged;
  let network: Network;
  let controlPlanes: readonly Host[] = [];
  let joined: Host[] = [];
  let node: Host;
  let points: FaultPoints;
  const at = (index: number): Host => {
    const host = controlPlanes[index];
    if (host === undefined) throw new Error("the host does not exist");
    return host;
  };
  const create = () => createNode({ staged, network, flags: ["--agent-only"], env: faultEnvironment });

  async function createCluster(): Promise<void> {
    staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    controlPlanes = await Promise.all([create(), create(), create()]);
    await bootstrap(at(0), "datastore-type: etcd\n");
    for (const index of [1, 2]) await joins(at(index), `c${index}`, await joinToken(at(0), `c${index}`));
  }
  async function removeCluster(): Promise<void> {
    await Promise.all([...controlPlanes, ...joined].map((host) => host[Symbol.asyncDispose]()));
    joined = [];
    await network?.[Symbol.asyncDispose]();
  }
  async function newNode(): Promise<void> {
    node = await create();
    joined.push(node);
    points = createFaultPoints(node);
  }
  beforeAll(createCluster);
  afterAll(removeCluster);
  afterEach(() => network.heal());

  let count = 0;
  const nextName = (): string => {
    count += 1;
    return `n${count}`;
  };

  /** Creates a token with only the first control plane's address. The node learns the others from it. */
  async function tokenForFirst(name: string, role: JoinRole): Promise<string> {
    const token = await joinToken(at(0), name, ...(role === "worker" ? ["--worker"] : []));
    return encodeJoinToken({ ...decodeJoinToken(token), addresses: [`${at(0).address}:6400`] });
  }

  const roles: readonly JoinRole[] = ["worker", "control plane"];
  for (const role of roles) {
    test.each(stepsToTry(role))(
      `continues for a ${role} when the contacted control plane dies in "$title"`,
      async ({ step }) => {
        const name = nextName();
        await newNode();
        await points.hold(step, "before-run");
        const running = join(node, name, await tokenForFirst(name, role));
        await points.reached(step, "before-run");
        await at(0).cutPower();
        await points.clear();
        const ended = await running;
        expect(ended.exitCode, ended.stderr).toBe(0);
        const live = [at(1), at(2), ...joined];
        await expectAgreement(live, { unreachable: { [at(0).name]: "control-plane" } });
        await at(0).boot();
        await waitForDaemon(at(0));
        await expectAgreement([at(0), ...live]);
        // Starts again with three control planes, because each test must lose one of three etcd members.
        if (role === "control plane") {
          await removeCluster();
          await createCluster();
        }
      },
    );
  }

  test.each(stepsToTry("worker"))(
    'continues after a short network failure of the node in "$title"',
    async ({ step }) => {
      const name = nextName();
      await newNode();
      await points.hold(step, "before-run");
      const running = join(node, name, await joinToken(at(1), name, "--worker"));
      await points.reached(step, "before-run");
      await node.partition();
      await points.clear();
      await new Promise((resolve) => setTimeout(resolve, 4_000));
      await node.heal();
      const ended = await running;
      expect(ended.exitCode, ended.stderr).toBe(0);
      await expectAgreement([...controlPlanes, ...joined]);
    },
  );

  test("cleans up after a long network failure of the node, and succeeds with the same token", async () => {
    const { commit } = joinSteps("worker", false);
    const name = nextName();
    await newNode();
    const before = await node.snapshot();
    const token = await joinToken(at(2), name, "--worker");
    await points.fail(commit, "before-run");
    await points.hold(commit - 1, "before-run");
    const running = join(node, name, token);
    await points.reached(commit - 1, "before-run");
    await node.partition();
    await points.release(commit - 1, "before-run");
    expect(await running).toMatchObject({ exitCode: 1 });
    expect((await scanHost(node, before)).filter((line) => !daemonState.test(line))).toEqual([]);
    // The cluster does not know of the failure, so the name is still reserved, but only for this node.
    await points.clear();
    await node.heal();
    await joins(node, name, token);
    await expectAgreement([...controlPlanes, ...joined]);
  });

  test("does not use up the token if the cluster refuses the node", async () => {
    const name = nextName();
    await newNode();
    const token = await joinToken(at(0), name, "--worker");
    expect(await join(node, "somebody-else", token)).toMatchObject({ exitCode: 1 });
    await isUnspent(at(1), name);
    await joins(node, name, token);
    await expectAgreement([...controlPlanes, ...joined]);
  });
});

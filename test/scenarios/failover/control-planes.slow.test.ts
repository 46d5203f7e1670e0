import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { etcdConfig, joins, joinToken } from "../membership/join/nodes.ts";
import { addWatchdog, type StandInWatchdog } from "./watchdog.ts";
import { eventsOf, placesOf, promiseOf, runsOn, startWorkloads } from "./workloads.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const slowly = { interval: 2_000, timeout: 240_000 };
/** Longer than a permit and the watchdog's timeout together. */
const outageMs = 55_000;

const refuseAnnotation = `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: no-watchdog }
spec:
  matchConstraints:
    resourceRules: [{ apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [nodes] }]
  validations:
    - { expression: '!("k8sd.io/watchdog" in object.metadata.annotations)', message: our rules forbid it }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: no-watchdog }
spec: { policyName: no-watchdog, validationActions: [Deny] }
`;

describe.skipIf(reason !== undefined)("failover=fenced on a control plane, with a stand-in for its watchdog", () => {
  const stack = new AsyncDisposableStack();
  let founder: Host;
  let guarded: Host;
  let watchdog: StandInWatchdog;

  async function succeeds(host: Host, argv: readonly string[], stdin?: string): Promise<void> {
    const result = await k8s(host, argv, stdin === undefined ? {} : { stdin });
    expect(result, result.stderr).toMatchObject({ exitCode: 0 });
  }

  beforeAll(async () => {
    const staged = await stagedForTests();
    const network = stack.use(await createNodeNetwork(staged));
    const node = async (name: string) => stack.use(await createNode({ staged, network, name }));
    founder = await node("n1");
    await bootstrap(founder, `${etcdConfig}cluster-config: { network: { enabled: true } }`);
    await joins(await node("n2"), "n2", await joinToken(founder, "n2"));
    guarded = await node("n3");
    watchdog = stack.use(await addWatchdog(guarded));
    await joins(guarded, "n3", await joinToken(founder, "n3"));
    await becomesReady(guarded);
    await kubectl(founder, "wait", "node/n3", "--for=condition=Ready", "--timeout=110s");
    await startWorkloads(founder, [{ kind: "StatefulSet", name: "db", prefers: "n3" }]);
  }, 900_000);
  afterAll(() => stack.disposeAsync());

  test("the status says when the API server refuses the node's promise", async () => {
    await succeeds(founder, ["kubectl", "apply", "-f", "-"], refuseAnnotation);
    const probe = ["kubectl", "annotate", "--dry-run=server", "node", "n3", "k8sd.io/watchdog=true"];
    await expect.poll(async () => (await k8s(guarded, probe)).stderr, slowly).toContain("our rules forbid it");
    await succeeds(founder, ["set", "failover=fenced"]);
    await expect.poll(() => statusText(guarded), slowly).toMatch(/cannot annotate its Node.*our rules forbid it/);
    await succeeds(founder, ["kubectl", "delete", "-f", "-"], refuseAnnotation);
    await expect.poll(() => promiseOf(founder, "n3"), slowly).toBe("true");
    await expect.poll(() => statusText(guarded), slowly).not.toContain("cannot annotate");
  });

  test("its Pods keep running while only its own API server hangs", async () => {
    await guarded.run("systemctl", "kill", "--signal=STOP", "k8s-kube-apiserver");
    await sleep(outageMs);
    expect([await runsOn(guarded, "db"), watchdog.resets()]).toEqual([true, 0]);
    await guarded.run("systemctl", "kill", "--signal=CONT", "k8s-kube-apiserver");
    await becomesReady(guarded);
    expect(await eventsOf(founder, "n3")).toEqual([]);
  });

  test("'k8s stop' stops the watchdog, and nothing moves", async () => {
    await succeeds(guarded, ["stop"]);
    expect([await watchdog.isRunning(), await promiseOf(founder, "n3")]).toEqual([false, ""]);
    await succeeds(guarded, ["start"]);
    await expect.poll(() => promiseOf(founder, "n3"), slowly).toBe("true");
    await expect.poll(() => placesOf(founder), slowly).toEqual({ db: "ready on n3" });
    expect([await eventsOf(founder, "n3"), watchdog.resets()]).toEqual([[], 0]);
  });

  test("its removal stops the watchdog without a reset", async () => {
    await succeeds(founder, ["remove-node", "n3", "--timeout", "4m"]);
    await expect.poll(watchdog.isRunning, slowly).toBe(false);
    expect(watchdog.resets()).toBe(0);
  });
});

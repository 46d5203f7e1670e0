import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { addAddress, dropAddress, otherAddress } from "./addresses.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** Less than the 45 s in which kubelet gives up a connection by itself. */
const reconnectMs = 25_000;

describe.skipIf(reason !== undefined)("the removal of an old address after 'k8s set-address'", () => {
  const stack = new AsyncDisposableStack();
  let founder: Host;
  let worker: Host;

  beforeAll(async () => {
    const staged = await stagedForTests();
    const network = stack.use(await createNodeNetwork(staged));
    const create = async (): Promise<Host> => stack.use(await createNode({ staged, network }));
    [founder, worker] = await Promise.all([create(), create()]);
    await bootstrap(founder, "cluster-config: { network: { enabled: true } }");
    await joins(worker, "w1", await joinToken(founder, "--worker"));
    await becomesReady(worker);
  });
  afterAll(() => stack.disposeAsync());

  const toApiServer = async (): Promise<string> =>
    (await worker.run("ss", "-Htn", "state", "established", "dport = :6443")).stdout;
  const renewal = (): Promise<string> =>
    kubectl(founder, "get", "lease/w1", "-n", "kube-node-lease", "-o", "jsonpath={.spec.renewTime}");

  test.each(["worker", "control plane"])("on a %s leaves no connection of the worker hanging", async (role) => {
    const host = role === "worker" ? worker : founder;
    const address = otherAddress(host);
    await addAddress(host, address);
    const result = await k8s(host, ["set-address", address, "--timeout", "4m"]);
    expect(result.exitCode, result.stderr).toBe(0);
    await dropAddress(host, host.address, address);
    await expect.poll(toApiServer, { timeout: reconnectMs }).not.toContain(`${host.address}:`);
    await expect.poll(renewal, { timeout: reconnectMs }).not.toBe(await renewal());
    expect(await toApiServer()).toContain(`${address}:`);
    expect((await worker.run("systemctl", "show", "-P", "NRestarts", "k8sd")).stdout).toBe("0\n");
  });
});

import { describe, expect, test } from "vitest";
import { becomesReady, bootstrap, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { startPod } from "../membership/join/pods.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("a reboot", () => {
  test("keeps the node and its data, also after a power failure that empties a checkpoint of kubelet", async () => {
    await using host = await createNode({ staged: await stagedForTests() });
    await bootstrap(host);
    await becomesReady(host);
    await kubectl(host, "create", "configmap", "kept", "--from-literal=of=before");
    const uid = await kubectl(host, "get", "node", host.name, "-o", "jsonpath={.metadata.uid}");

    await host.powerOff();
    await host.boot();
    await becomesReady(host);
    await host.cutPower();
    await host.writeFile("/var/lib/kubelet/cpu_manager_state", "", 0o600);
    await host.boot();
    await becomesReady(host);
    // The Node stays ready for a while after a failure, so only a new Pod proves that kubelet runs.
    await startPod(host, "after", host.name);

    expect(await kubectl(host, "get", "configmap", "kept", "-o", "jsonpath={.data.of}")).toBe("before");
    expect(await kubectl(host, "get", "node", host.name, "-o", "jsonpath={.metadata.uid}")).toBe(uid);
  });
});

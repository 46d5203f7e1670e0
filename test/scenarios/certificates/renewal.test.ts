import { describe, expect, test } from "vitest";
import { becomesReady, bootstrap } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { put } from "../backup/keys.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** The end of the certificate that a shell command prints. */
async function expiryOf(host: Host, command: string): Promise<number> {
  const { stdout } = await host.run("sh", "-c", `${command} | openssl x509 -noout -enddate`);
  return Date.parse(stdout.replace("notAfter=", ""));
}

describe.skipIf(reason !== undefined)("certificates that are about to expire", () => {
  test("are renewed on a control plane and a worker, and the datastore serves the new one", async () => {
    const staged = await stagedForTests();
    await using network = await createNodeNetwork(staged);
    const options = { staged, network, flags: ["--agent-only"], env: { K8SD_CERTIFICATE_LIFETIME: "40s" } };
    await using founder = await createNode(options);
    await using worker = await createNode(options);
    await bootstrap(founder);
    await joins(worker, "w1", await joinToken(founder, "--worker"));

    const expiries = [
      () => expiryOf(founder, "openssl s_client -connect 127.0.0.1:2379 </dev/null 2>&1"),
      () => expiryOf(founder, "cat /etc/kubernetes/pki/apiserver.crt"),
      () => expiryOf(worker, "cat /etc/kubernetes/pki/kubelet.crt"),
    ];
    await Promise.all(
      expiries.map(async (expiry) => {
        // A certificate from the bootstrap or the join may still be valid for a year.
        await expect.poll(expiry, { interval: 1_000 }).toBeLessThan(Date.now() + 600_000);
        const first = await expiry();
        await expect.poll(expiry, { interval: 2_000 }).toBeGreaterThan(first);
      }),
    );
    for (const host of [founder, worker]) await becomesReady(host);
    await put(founder, "renewed", "value");
  });
});

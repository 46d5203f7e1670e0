import { describe, expect, test } from "vitest";
import { becomesReady } from "../../expect-node.ts";
import { expectRemoved } from "../../expect-removed.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { enableAgentApi } from "./agent.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("the agent API", () => {
  test("creates a cluster, and deletes it without a trace", async () => {
    await using host = await createNode({ staged: await stagedForTests(), flags: ["--agent-only"] });
    const before = await host.snapshot();
    const { ask, becomes, version } = await enableAgentApi(host);

    const spec = { version, apiServer: { certSANs: ["k8s.example.com"] } };
    expect(await ask("POST", JSON.stringify({ spec }))).toMatchObject({ status: { phase: "Provisioning" } });
    await becomes("Provisioned");
    await becomesReady(host);
    const names = ["openssl", "x509", "-noout", "-ext", "subjectAltName", "-in", "/etc/kubernetes/pki/apiserver.crt"];
    expect((await host.run(...names)).stdout).toContain("DNS:k8s.example.com");

    await ask("DELETE");
    await becomes("Deleted");
    await host.run("rm", "/root/agent.pem");
    await expectRemoved(host, { before });
  });
});

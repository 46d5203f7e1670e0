import { describe, expect, test } from "vitest";
import { becomesReady } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNodeNetwork } from "../../node.ts";
import { knownOf, releases } from "../../released/known.ts";
import { stagedForTests } from "../../stage.ts";
import { expectSameNode, keptKey, openNode } from "./open.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined).for(releases)("a control plane of %s, after an upgrade", (release) => {
  test("opens managed etcd", async () => {
    const staged = await stagedForTests();
    await using network = await createNodeNetwork(staged);
    await using host = await openNode(release, "control-plane-etcd", {
      name: "n1",
      staged,
      network,
      flags: ["--agent-only"],
    });
    await becomesReady(host);
    await expectSameNode(host, await knownOf(release, "control-plane-etcd"));
    expect(await keptKey(host)).toBe("yes");
    const args = await host.readFile("/var/snap/k8s/common/args/etcd");
    expect(args).toContain('# kept by hand\n--max-wals="7"\n');
    expect(args).toMatch(/^--max-snapshots="?7"?$/m);
  });
});

import { describe, expect, test } from "vitest";
import { becomesReady, k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { put, read } from "../backup/keys.ts";
import { createAgentPair } from "./agent-pair.ts";
import { releaseOf, stageRelease } from "./release-host.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("k8s upgrade", () => {
  test("is refused until both nodes have the release, then upgrades them and keeps the data", async () => {
    await using pair = await createAgentPair();
    const { staged, n1, w1 } = pair;
    const releases = () => Promise.all([n1, w1].map(releaseOf));
    const plan = () => k8s(n1, ["upgrade", "plan"]);
    await put(n1, "kept", "value");

    await stageRelease(n1, staged.snap, "0.2.0");
    await expect.poll(async () => (await plan()).stderr, { interval: 1_000 }).toContain("w1 does not have k8sd 0.2.0");
    expect((await k8s(n1, ["upgrade", "apply", "--no-snapshot"])).stderr).toContain("nothing was changed");
    await stageRelease(w1, staged.snap, "0.2.0");
    await expect.poll(plan, { interval: 1_000 }).toMatchObject({ exitCode: 0 });
    expect(await releases()).toEqual(["0.1.0", "0.1.0"]);

    const { exitCode, stdout, stderr } = await k8s(n1, ["upgrade", "apply", "--no-snapshot"]);
    expect([exitCode, stdout], stderr).toEqual([0, expect.stringContaining("is complete")]);
    expect(await releases()).toEqual(["0.2.0", "0.2.0"]);
    for (const host of [n1, w1]) await becomesReady(host);
    expect(await read(n1, "kept")).toBe("value");
  });
});

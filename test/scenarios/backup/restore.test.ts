import { describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { epochOf } from "../recovery/three.ts";
import { put, read, revisionOf } from "./keys.ts";
import { expectCompacted, keyFile, restore, save } from "./snapshots.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("a restore from a snapshot", () => {
  test("on the same node with SQLite restores the data, starts a new epoch, and ends old watches", async () => {
    await using n1 = await createNode({ name: "n1", staged: await stagedForTests(), flags: ["--agent-only"] });
    await bootstrap(n1);
    await put(n1, "kept", "value");
    await n1.run("k8s", "snapshot", "key", "--out", keyFile);
    const path = await save(n1);
    await put(n1, "later", "given up");
    const before = await revisionOf(n1);
    const wrong = await k8s(n1, ["snapshot", "restore", path, "--key-file", "-"], { stdin: "something else" });
    expect([wrong.exitCode, wrong.stderr]).toEqual([1, expect.stringContaining("is not a snapshot key")]);
    const asked = await k8s(n1, ["snapshot", "restore", path, "--key-file", keyFile]);
    expect([asked.exitCode, asked.stderr]).toEqual([1, expect.stringContaining("Add --yes to run the plan above")]);
    expect(await read(n1, "later")).toBe("given up");

    expect(await restore(n1, path)).toContain("n1 becomes the only control plane of the cluster. Epoch 2 starts.");

    await becomesReady(n1);
    expect([await read(n1, "kept"), await read(n1, "later")]).toEqual(["value", ""]);
    expect(await epochOf(n1)).toBe(2);
    expect(await revisionOf(n1)).toBeGreaterThan(before + 1_000_000_000);
    await expectCompacted(n1, before);
    const { stdout } = await n1.run("ls", "/var/snap/k8s/common/var/lib");
    expect(stdout).toContain("k8s-datastore.before-epoch-2");
  });
});

import { planBootstrap } from "@k8sd/k8sd/subsystems/membership/bootstrap/plan.ts";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { aBootstrapInput } from "../../../../packages/k8sd/test/support/bootstrap-input.ts";
import { becomesReady, bootstrap } from "../../../expect-node.ts";
import { createFaultPoints, type FaultPoints, faultDirectory, faultEnvironment } from "../../../faults/points.ts";
import { hostsUnavailable } from "../../../hosts/available.ts";
import type { Host, HostSnapshot } from "../../../hosts/types.ts";
import { createNode, waitForDaemon } from "../../../node.ts";
import { stagedForTests } from "../../../stage.ts";
import { expectClean, failedBootstrap } from "./attempt.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const state = "/var/snap/k8s/common";
const filler = `${state}/filler`;
/** Steps that write to the disk, or are followed by such a step. */
const writing = planBootstrap(aBootstrapInput({ kubernetes: false }), "any").steps.flatMap(({ kind, title }, step) =>
  ["create-directories", "write-certificates", "install-services", "start-services"].includes(kind)
    ? [{ step, title }]
    : [],
);

describe.skipIf(reason !== undefined)("bootstrap on a full disk", () => {
  let host: Host;
  let points: FaultPoints;
  let before: HostSnapshot;
  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests(), env: faultEnvironment, flags: ["--agent-only"] });
    points = createFaultPoints(host);
    await host.run("systemctl", "stop", "k8sd");
    // The state moves to a separate disk, which is slightly larger than the preflight check requires.
    await host.run(
      "sh",
      "-euc",
      `mv ${state} /var/saved; mkdir ${state}; truncate -s 1200M /var/disk; mkfs.ext4 -q -m 0 /var/disk
       mount -o loop /var/disk ${state}; rmdir ${state}/lost+found; mv /var/saved/* ${state}/; rmdir /var/saved`,
    );
    await host.run("systemctl", "start", "k8sd");
    await waitForDaemon(host);
    before = await host.snapshot();
  });
  afterAll(() => host?.[Symbol.asyncDispose]());
  // Also after a failed test, so that the next test has enough space.
  afterEach(() => host.run("rm", "-f", filler));

  /** Fills the disk except for `leave` kilobytes. */
  const fill = (leave: number) =>
    host.run(
      "sh",
      "-c",
      `free=$(df --output=avail -k ${state} | tail -n 1); fallocate -l $((free - ${leave}))k ${filler}
       [ ${leave} -gt 0 ] || cat /dev/zero 2>/dev/null >>${filler}; true`,
    );
  /** Also checks the separate disk, because a snapshot of the host does not include mounts. */
  async function expectCleanDisk(): Promise<void> {
    await expectClean(host, before);
    const { stdout } = await host.run("find", state, "-type", "f", "-not", "-path", `${state}/images/*`);
    const left = stdout.split("\n").filter((path) => path !== "" && path !== filler);
    expect(
      left.filter(
        (path) =>
          !/\/args\/k8sd(-env)?$|\/k8sd\/(dns\/forward\.conf|state\/(node\.db|node\.key|resolv\.conf|seal\.key))/.test(
            path,
          ),
      ),
    ).toEqual([]);
  }

  test("reports too little disk space before changing anything", async () => {
    await fill(102_400);
    const { stderr, seconds } = await failedBootstrap(host);
    expect(stderr).toMatch(/\/var\/snap\/k8s\/common has (9\d|100) MiB of free disk space, 1024 MiB are needed/);
    expect(stderr).toContain("Free disk space there.");
    expect(seconds).toBeLessThan(10);
    await expectCleanDisk();
  });

  test("reports a disk without any free space", async () => {
    await fill(0);
    const { stderr } = await failedBootstrap(host);
    expect(stderr).toContain("/var/snap/k8s/common has 0 MiB of free disk space");
    await expectCleanDisk();
  });

  test.each(writing)('reports a disk that becomes full before "$title", and cleans up', async ({ step }) => {
    await points.hold(step, "before-run");
    const running = failedBootstrap(host);
    running.catch(() => {
      // Checked below, unless the test fails earlier.
    });
    await points.reached(step, "before-run");
    await fill(0);
    await points.clear();
    const { stderr } = await running;
    expect(stderr).toMatch(/ENOSPC.*Free disk space|database or disk is full/);
    await expectCleanDisk();
  });

  test("succeeds on the same host with enough disk space", async () => {
    await host.run("rm", "-rf", faultDirectory);
    await bootstrap(host);
    await becomesReady(host);
  });
});

import { expect, test } from "vitest";
import { bootstrap, k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const stallSeconds = 20;

test.skipIf(reason !== undefined)("a slow sync delays a command that writes, and none that reads", async () => {
  await using host = await createNode({ staged: await stagedForTests(), flags: ["--agent-only"] });
  await bootstrap(host);
  const sh = async (script: string): Promise<string> => (await host.run("sh", "-c", script)).stdout.trim();
  const pid = await sh("systemctl show -P MainPID k8s-k8s-datastore");
  const inject = `inject=fdatasync:delay_enter=${stallSeconds * 1_000_000}`;
  await sh(`systemd-run --unit stall strace -f -qq -e trace=fdatasync -e ${inject} -o /tmp/syncs -p ${pid}`);
  const untraced = `grep -l '^TracerPid:.0' /proc/${pid}/task/*/status || true`;
  await expect.poll(() => sh(untraced), { timeout: 30_000 }).toBe("");

  const begun = performance.now();
  const writing = k8s(host, ["get-join-token", "--worker"]);
  await expect.poll(() => sh("cat /tmp/syncs"), { timeout: 30_000 }).toContain("fdatasync(");
  const read = await k8s(host, ["get"]);
  expect(read.exitCode, read.stderr).toBe(0);
  expect(await sh("cat /tmp/syncs"), "the read ends before the sync").not.toContain("DELAYED");

  await expect.poll(() => sh("cat /tmp/syncs"), { timeout: 60_000 }).toContain("DELAYED");
  await sh("systemctl stop stall");
  const written = await writing;
  expect(written.exitCode, written.stderr).toBe(0);
  expect(performance.now() - begun).toBeGreaterThan(stallSeconds * 500);
});

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createHost } from "../../hosts/host.ts";
import { waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { redisImage } from "./redis-image.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const decision = join(import.meta.dirname, "../../../docs/adr/0018-supervisor-beside-pebble.md");

test.skipIf(reason !== undefined)("k8sd runs as a service of Pebble, which starts it again", async () => {
  const staged = await stagedForTests();
  await using host = await createHost({
    systemd: false,
    usrLayers: staged.usrLayers,
    binds: [{ from: staged.snap, to: "/snap/k8s/current", readOnly: true }],
  });
  const layer = /```yaml\n(.*?)```/s.exec(await readFile(decision, "utf8"))?.[1] ?? "";
  await host.writeFile("/root/pebble", await readFile((await redisImage()).pebble), 0o755);
  // Without Kubernetes, whose programs need a container with more rights.
  await host.writeFile(
    "/var/lib/pebble/default/layers/001-k8sd.yaml",
    layer.replace(/supervisor$/m, "$& --agent-only"),
  );
  await host.run("sh", "-c", "setsid /root/pebble run --verbose >/var/log/pebble.log 2>&1 </dev/null &");
  await waitForDaemon(host);
  const { exitCode, stderr } = await k8s(host, ["bootstrap", "--address", host.address]);
  expect(exitCode, stderr).toBe(0);

  const current = async () => (await host.run("/root/pebble", "services", "--abs-time", "k8sd")).stdout;
  const before = await current();
  expect(before).toMatch(/^k8sd +enabled +active /m);
  await host.run("/root/pebble", "signal", "KILL", "k8sd");
  await expect.poll(current, { interval: 200 }).not.toBe(before);
  const status = async () => (await k8s(host, ["status", "--wait-ready", "--timeout", "60s"])).stdout;
  await expect.poll(status).toMatch(/^cluster status: +ready\n/);
});

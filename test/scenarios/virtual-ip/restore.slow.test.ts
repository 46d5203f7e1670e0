import { expect, test } from "vitest";
import { bootstrap, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { awaitHolder, holdersOf, setVirtualIp, withKeepalived } from "../../virtual-ip.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

test.skipIf(reason !== undefined)(
  "a restored cluster takes the virtual IP only when it has keepalived and the original is gone",
  async () => {
    const staged = await withKeepalived(await stagedForTests());
    await using network = await createNodeNetwork(staged);
    await using original = await createNode({ staged, network, name: "original", flags: ["--agent-only"] });
    await using copy = await createNode({ staged, network, name: "copy", flags: ["--agent-only"] });
    await bootstrap(original);
    const { address } = await setVirtualIp([original]);
    await original.run("k8s", "snapshot", "key", "--out", "/root/key");
    await original.run("k8s", "snapshot", "save", "--directory", "/root/saved");
    const { stdout: files } = await original.run("sh", "-c", "tar -C /root -c key saved | base64");
    await copy.writeFile("/root/files", files);
    await copy.run("sh", "-c", "base64 -d /root/files | tar -C /root -x");

    await copy.run("mount", "--bind", "/dev/null", "/usr/sbin/keepalived");
    await copy.run("sh", "-c", "k8s snapshot restore /root/saved/* --key-file /root/key --yes");
    const status = () => expect.poll(() => statusText(copy), { interval: 1_000 });
    await status().toMatch(/copy cannot hold the virtual IP: keepalived (is missing|does not work)/);
    await copy.run("umount", "/usr/sbin/keepalived");
    await status().toMatch(/copy cannot hold the virtual IP: another machine \(\S+\) uses/);
    expect(await holdersOf(address, [copy])).toEqual([]);

    await original.cutPower();
    await awaitHolder(address, [copy]);
    await status().not.toContain("virtual IP");
  },
);

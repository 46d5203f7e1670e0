import { join } from "node:path";
import { execa } from "execa";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { obtainPackages } from "../../../packaging/upstream/obtain-packages.ts";
import { becomesReady, bootstrap, k8s, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { connect, expectPolicyEnforced, expectTraffic, startWeb } from "../network/web-node.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** With the libraries that a machine with Python, GLib and systemd may lack. */
const wish = {
  suites: ["bookworm"],
  minimum: "1.3.0~",
  packages: [
    ...["firewalld", "python3-firewall", "python3-nftables", "python3-jsonschema", "python3-attr", "python3-dbus"],
    ...["python3-pyrsistent", "python3-gi", "gir1.2-glib-2.0", "gir1.2-nm-1.0", "libgirepository-1.0-1"],
    ...["network-manager", "libnm0", "libbluetooth3", "libmm-glib0", "libndp0", "libteamdctl0"],
    ...["dbus", "dbus-bin", "dbus-daemon", "dbus-system-bus-common", "libdbus-1-3"],
  ],
};
/** Merges /lib into /usr, and makes the link that the package's installation would make. */
const merge = `cp -a lib/. usr/lib/; rm -rf lib usr/share/doc usr/share/man usr/share/locale
cd usr/share/polkit-1/actions; ln -s org.fedoraproject.FirewallD1.server.policy.choice org.fedoraproject.FirewallD1.policy`;

const start = `
cp -a /mnt/etc/firewalld /mnt/etc/NetworkManager /etc/
grep -q ^messagebus: /etc/passwd || { echo messagebus:x:990:990::/:/bin/false >>/etc/passwd; echo messagebus:x:990: >>/etc/group; }
systemctl start dbus firewalld NetworkManager
timeout 100 sh -c 'until firewall-cmd --state; do sleep 1; done'
`;
const soon = { timeout: 180_000, interval: 2_000 };

describe.skipIf(reason !== undefined)("a node with firewalld and NetworkManager", () => {
  let host: Host;
  const firewall = async (...argv: string[]) => (await host.run("firewall-cmd", ...argv)).stdout;

  beforeAll(async () => {
    const root = await obtainPackages("firewalld", wish, async ({ debian, directory }) => {
      const { version } = await debian.unpack(wish, directory);
      await execa("sh", ["-ec", merge], { cwd: directory });
      return version;
    });
    const staged = await stagedForTests();
    host = await createNode({
      staged: { ...staged, usrLayers: [join(root, "usr"), ...staged.usrLayers] },
      binds: [{ from: join(root, "etc"), to: "/mnt/etc", readOnly: true }],
    });
    await host.run("sh", "-ec", start);
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  test("keeps an unsaved change of the firewall, and names the command that lets Pods through", async () => {
    await firewall("--add-port=4000/tcp");
    await bootstrap(host);
    await expect.poll(() => statusText(host), soon).toContain("Run 'firewall-cmd --reload'");
    expect(await firewall("--list-ports")).toContain("4000/tcp");
  });

  test("lets Pods through by itself when a reload loses nothing", async () => {
    await firewall("--remove-port=4000/tcp");
    await host.run("systemctl", "restart", "k8sd");
    await expect.poll(() => firewall("--get-policies").catch(String), soon).toContain("k8sd-forward");
    await startWeb(host);
    await expectTraffic(host);
    await becomesReady(host);
  });

  test("opens to Pods only the node's ports for Kubernetes", async () => {
    expect(await connect(host, host.address, 10250)).toBe("");
    expect(await connect(host, host.address, 6401)).toMatch(/No route to host|unreachable/);
  });

  test("keeps its network and its policies after a reload of both", async () => {
    await firewall("--reload");
    await host.run("systemctl", "restart", "NetworkManager");
    await expectTraffic(host);
    await expectPolicyEnforced(host);
  });

  test("keeps NetworkManager from its interfaces", async () => {
    const devices = (await host.run("nmcli", "--terse", "--fields", "DEVICE,STATE", "device")).stdout.split("\n");
    expect(devices).toContain("cni0:unmanaged");
    expect(devices.filter((line) => line.startsWith("veth") && !line.endsWith(":unmanaged"))).toEqual([]);
    expect(devices).toContainEqual(expect.stringMatching(/^eth0:connected/));
  });

  test("removes its settings when it leaves", async () => {
    const { exitCode, stderr } = await k8s(host, ["leave", "--force"]);
    expect(exitCode, stderr).toBe(0);
    expect((await host.run("find", "/etc/firewalld", "/etc/NetworkManager", "-name", "*k8sd*")).stdout).toBe("");
    expect(await firewall("--get-policies")).not.toContain("k8sd");
  });
});

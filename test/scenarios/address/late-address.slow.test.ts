import { expect, test } from "vitest";
import { becomesReady, bootstrap, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { addAddress, dropAddress, otherAddress } from "./addresses.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

test.skipIf(reason !== undefined)(
  "a node waits for its address beside a VPN and a bridge for containers, and follows a new one on its own interface",
  async () => {
    await using host = await createNode({ staged: await stagedForTests(), flags: ["--agent-only"] });
    await bootstrap(host);
    await becomesReady(host);
    // k8sd records the interface within seconds.
    await host.run("sleep", "6");
    const status = () => statusText(host);
    const own = `${host.address}:6400`;
    await host.run("systemctl", "stop", "k8sd");
    const away = [
      "ip link add br-4f1c2d3e4a5b type bridge",
      "ip link add p0 type veth peer name p1",
      "ip link set p0 master br-4f1c2d3e4a5b up",
      "ip link set p1 up",
      "ip link set br-4f1c2d3e4a5b up",
      "ip addr add 172.18.0.1/16 dev br-4f1c2d3e4a5b",
      "ip link add wg0 type vxlan id 7 dstport 4789",
      "ip link set wg0 up",
      "ip addr add 10.66.0.2/24 dev wg0",
      `ip addr del ${host.address}/24 dev eth0`,
      // The virtual IP of a load balancer on this machine.
      `ip addr add ${otherAddress(host, 50)}/32 dev eth0`,
      "ip route add default dev wg0",
    ];
    await host.run("sh", "-ec", away.join("; "));
    await host.run("systemctl", "start", "k8sd");
    const waits = `AddressPresent: the interface eth0 does not have the node's address ${host.address}`;
    await expect.poll(status, { timeout: 60_000 }).toContain(waits);
    // Longer than a node observes an address before it moves.
    await host.run("sleep", "70");
    expect(await status()).toContain(own);
    await host.run("ip", "addr", "add", `${host.address}/24`, "dev", "eth0");
    await becomesReady(host);
    expect(await status()).not.toContain("AddressPresent");
    const lease = otherAddress(host);
    await host.run("ip", "route", "replace", "default", "via", host.network.gateway);
    await addAddress(host, lease);
    await dropAddress(host, host.address, lease);
    await host.run("systemctl", "restart", "k8sd");
    await expect.poll(status, { timeout: 60_000 }).toContain(`${lease}:6400`);
    await becomesReady(host);
    await addAddress(host, host.address);
    await expect.poll(status, { timeout: 60_000 }).toContain(own);
    await becomesReady(host);
  },
);

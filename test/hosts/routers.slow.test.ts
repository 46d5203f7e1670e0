import { expect, test } from "vitest";
import { hostsUnavailable } from "./available.ts";
import { createHost } from "./host.ts";
import { createNetwork } from "./network.ts";
import { createRouter } from "./routers.ts";
import { findTestLayer } from "./test-layer.ts";

const toolsDir = findTestLayer();

/** Prints the source address of the first TCP connection or UDP packet. */
const listen = (protocol: string) => `perl -MIO::Socket::INET -e '
  alarm 4; $s = IO::Socket::INET->new(LocalPort => 7000, Proto => "${protocol}", ReuseAddr => 1);
  if ("${protocol}" eq "tcp") { $s->listen; $s = $s->accept } else { $s->recv($data, 9) }
  print $s->peerhost'`;

test.skipIf(hostsUnavailable() !== undefined || toolsDir === undefined)(
  "routers translate addresses, change them and block UDP",
  async () => {
    await using outside = await createNetwork({ name: "internet", ipv4Subnet: "203.0.113.0/24" });
    await using cloud = await createNetwork({ name: "cloud" });
    await using home = await createNetwork({ name: "home", ipv4Subnet: "192.168.1.0/24" });
    await using server = await createHost({ name: "server", network: cloud, systemd: false });
    await using client = await createHost({ name: "client", network: home, systemd: false });
    const publicAddresses = { [server.address]: "203.0.113.11" };
    await createRouter(cloud, { outside, address: "203.0.113.10", publicAddresses, toolsDir });
    const router = await createRouter(home, { outside, address: "203.0.113.20", toolsDir });
    const sourceOf = async (protocol: string, address = "203.0.113.11", from = client, to = server) => {
      const send = `for n in $(seq 20); do echo >/dev/${protocol}/${address}/7000; sleep 0.1; done`;
      const [{ stdout }] = await Promise.all([
        to.tryRun(["sh", "-c", listen(protocol)]),
        from.tryRun(["timeout", "4", "bash", "-c", send]),
      ]);
      return stdout;
    };

    expect(await sourceOf("udp")).toBe("203.0.113.20");
    expect(await sourceOf("tcp", "203.0.113.20", server, client)).toBe("");
    await router.changeAddress("203.0.113.21");
    await router.blockUdp(true);
    expect([await sourceOf("tcp"), await sourceOf("udp")]).toEqual(["203.0.113.21", ""]);
    await router.blockUdp(false);
    expect(await sourceOf("udp")).toBe("203.0.113.21");
  },
);

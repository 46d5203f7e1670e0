import { pino } from "pino";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { nodeIps } from "../../../../src/core/config/choose-node-address.ts";
import type { NetworkInterface } from "../../../../src/core/host/host.ts";
import { createNotices } from "../../../../src/core/node/notices.ts";
import type { Home, Self } from "../../../../src/core/node/record.ts";
import { changeNode } from "../../../../src/core/node/spec.ts";
import { followAddress } from "../../../../src/subsystems/address/follow-address.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";

const nic = (name: string, ...addresses: string[]): NetworkInterface => ({
  name,
  addresses: addresses.map((address) => ({
    address,
    family: address.includes(":") ? 6 : 4,
    prefix: 24,
    internal: false,
  })),
});

/** A node with these addresses on eth0. */
function follower(...own: readonly string[]) {
  const node = changeNode(aBootstrapInput({ kubernetes: false }), { addresses: own });
  let self: Self = { id: "n", clusterId: "c", node };
  let interfaces: readonly NetworkInterface[] = [nic("eth0", ...own)];
  let links = ["lo", "eth0", "eth1"];
  let moves = 0;
  const notices = createNotices();
  const { reconcile } = followAddress(
    {
      host: {
        hostname: self.node.spec.hostname,
        interfaces: () => interfaces,
        run: async (argv) => ({
          exitCode: 0,
          stdout: argv.includes("link")
            ? links.map((name, index) => `${index + 1}: ${name}: <UP> mtu 1500`).join("\n")
            : `default via 192.0.2.1 dev ${links[1]}`,
          stderr: "",
        }),
      },
      active: () => self,
      identity: {
        commit: (next) => {
          self = next;
        },
      },
      notices,
      log: pino({ level: "silent" }),
      now: () => 0,
    },
    (address, _request, _timeout, _actor, home?: Home) => {
      moves += 1;
      self = { ...self, node: changeNode(self.node, { addresses: nodeIps(address, interfaces), home }) };
      return undefined;
    },
  );
  return {
    moves: () => moves,
    /** Gives the machine other network interfaces, the first one with the default route. */
    replaceLinks: (...names: readonly string[]) => {
      links = ["lo", ...names];
    },
    address: () => self.node.spec.addresses[0],
    told: () => notices.all().map(({ message }) => message),
    /** Checks as often as the loop does in this time. */
    async after(seconds: number, ...now: readonly NetworkInterface[]) {
      if (now.length > 0) interfaces = now;
      for (const end = performance.now() + seconds * 1000; performance.now() < end; ) {
        vi.advanceTimersByTime(await reconcile(AbortSignal.timeout(1_000_000)));
      }
    },
  };
}

describe("a node whose address disappears", () => {
  beforeEach(() => void vi.useFakeTimers({ toFake: ["performance"] }));
  afterEach(() => void vi.useRealTimers());

  test("waits and reports it, whichever addresses other interfaces have", async () => {
    const node = follower("192.0.2.10");
    await node.after(5);
    await node.after(600, nic("eth0"), nic("eth1", "198.51.100.7"));
    expect(node.address()).toBe("192.0.2.10");
    expect(node.told()).toEqual([expect.stringContaining("eth0 does not have the node's address 192.0.2.10")]);
    await node.after(10, nic("eth0", "192.0.2.10"));
    expect(node.told()).toEqual([]);
  });

  test("follows a new lease within seconds after a start, and within a minute later", async () => {
    const node = follower("192.0.2.10");
    await node.after(5);
    await node.after(10, nic("eth0", "192.0.2.77"));
    expect(node.address()).toBe("192.0.2.77");
    await node.after(300);
    await node.after(40, nic("eth0", "192.0.2.78"));
    expect(node.address()).toBe("192.0.2.77");
    await node.after(30);
    expect(node.address()).toBe("192.0.2.78");
  });

  test("takes the address of new hardware after a minute, when its interface does not exist any more", async () => {
    const node = follower("192.0.2.10");
    await node.after(5);
    node.replaceLinks("ens3", "eth0");
    await node.after(300, nic("ens3", "198.51.100.7"));
    expect(node.address()).toBe("192.0.2.10");
    node.replaceLinks("ens3");
    await node.after(50);
    expect(node.address()).toBe("192.0.2.10");
    await node.after(20);
    expect(node.address()).toBe("198.51.100.7");
  });

  test("adopts another secondary address only after a start", async () => {
    const node = follower("192.0.2.10", "2001:db8::10");
    await node.after(5);
    await node.after(10, nic("eth0", "192.0.2.10", "2001:db8::77"));
    expect(node.moves()).toBe(1);
    await node.after(300);
    await node.after(300, nic("eth0", "192.0.2.10", "2001:db8::78"));
    expect(node.moves()).toBe(1);
  });

  test("returns to the address that an administrator chose when the machine has it again", async () => {
    const node = follower("192.0.2.10");
    await node.after(5);
    await node.after(90, nic("eth0", "198.51.100.7"));
    expect(node.address()).toBe("198.51.100.7");
    await node.after(300);
    await node.after(30, nic("eth0", "198.51.100.7", "192.0.2.10"));
    expect(node.address()).toBe("192.0.2.10");
  });
});

import type { KeyObject } from "node:crypto";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { describe, expect, test, vi } from "vitest";
import { meshKey } from "../../../../src/core/mesh/peer-id.ts";
import { selfSign } from "../../../../src/core/pki/certificate.ts";
import { privateKeyPem } from "../../../../src/core/pki/keys.ts";
import { noNames } from "../../../../src/core/pki/name-encoding.ts";
import { introduce, startCluster, startNode, stateOf, type TestNode } from "./cluster.ts";

const within = { timeout: 120_000, interval: 50 };

async function allAlive(nodes: readonly TestNode[]): Promise<void> {
  await vi.waitFor(() => {
    for (const observer of nodes) for (const subject of nodes) expect(stateOf(observer, subject)).toBe("alive");
  }, within);
}

function never(): AbortSignal {
  return new AbortController().signal;
}

describe("mesh", () => {
  test("finds all nodes, measures round-trip times and replicates a ledger change", async () => {
    await using nodes = await startCluster(4);
    await allAlive(nodes);
    const [author, ...others] = nodes;
    const records = [{ key: "members/1", value: "one", revision: 7 }];
    expect(author?.mesh.publish({ epoch: 1, revision: 7, records })).toBe(true);
    await vi.waitFor(() => {
      for (const { mesh } of others) {
        expect(mesh.replica.head).toEqual({ epoch: 1, revision: 7 });
        expect(mesh.replica.entries.get("members/1")?.value).toBe("one");
      }
    }, within);
    await vi.waitFor(() => {
      const measured = [...(others[0]?.mesh.view().values() ?? [])].filter(({ rttMs }) => rttMs !== undefined);
      expect(measured.length).toBe(3);
    }, within);
  });

  test("reports the round-trip time to all nodes, although each node probes only some", async () => {
    await using nodes = await startCluster(6, { probesAllUpTo: 0, rings: 1, anyProbeEvery: 1_000_000 });
    await allAlive(nodes);
    const [first] = nodes;
    const measured = [...(first?.mesh.view().values() ?? [])].filter(({ rttMs }) => rttMs !== undefined);
    expect(measured.length).toBeLessThan(5);
    const roundTrips = async () => (await first?.mesh.report(never()))?.map(({ rttMs }) => rttMs);
    await expect.poll(roundTrips, within).toEqual(Array.from({ length: 5 }, () => expect.any(Number)));
  });

  test("knows which nodes reach which, also where only a third node connects two", async () => {
    await using nodes = await startCluster(3);
    await allAlive(nodes);
    const [first, second, third] = nodes as unknown as [TestNode, TestNode, TestNode];
    const names = new Map(nodes.map(({ id }, index) => [id, index + 1]));
    const links = async () => {
      const found = await first.mesh.links(never());
      const told = found.flatMap(({ from, links: own }) =>
        own.map((link) => `${names.get(from)}-${names.get(link.to)} ${"problem" in link ? link.problem : "ok"}`),
      );
      return told.toSorted();
    };
    await expect.poll(links, within).toEqual(["1-2 ok", "1-3 ok", "2-1 ok", "2-3 ok", "3-1 ok", "3-2 ok"]);
    second.mesh.setMembers([first.member, second.member]);
    await expect.poll(links, within).toEqual(["1-2 ok", "1-3 ok", "2-1 ok", "3-1 ok", "3-2 not-a-member"]);
    expect(stateOf(third, second)).toBe("alive");
  });

  test("does not declare a new node dead during its grace period", async () => {
    await using nodes = await startCluster(3);
    await allAlive(nodes);
    const newcomer = await startNode({ author: false });
    await newcomer.mesh.stop();
    const members = [...nodes, newcomer].map(({ member }) => member);
    const [first, ...others] = nodes as unknown as [TestNode, TestNode, TestNode];
    const asked = Date.now();
    for (const { mesh } of nodes) mesh.setMembers(members);
    // Waits until the other nodes were probed several times.
    await vi.waitFor(() => {
      for (const other of others)
        expect(first.mesh.view().get(other.id)?.lastContact ?? 0).toBeGreaterThan(asked + 3_000);
    }, within);
    for (const observer of nodes) expect(stateOf(observer, newcomer)).toBe("unknown");
    const returned = await startNode({ author: false, like: newcomer });
    returned.mesh.setMembers([returned.member, ...nodes.map(({ member }) => member)]);
    await allAlive([...nodes, returned]);
    await returned.mesh.stop();
  });

  test("declares a silent new node dead after its grace period", async () => {
    await using nodes = await startCluster(3, { newcomerMs: 500 });
    await allAlive(nodes);
    const newcomer = await startNode({ author: false });
    await newcomer.mesh.stop();
    for (const { mesh } of nodes) mesh.setMembers([...nodes, newcomer].map(({ member }) => member));
    await vi.waitFor(() => {
      for (const observer of nodes) expect(stateOf(observer, newcomer)).toBe("dead");
    }, within);
  });

  test("gives a node that just joined a grace period after a restart, but not a node that joined long ago", async () => {
    await using nodes = await startCluster(2);
    const stopped = await Promise.all([startNode({ author: false }), startNode({ author: false })]);
    for (const { mesh } of stopped) await mesh.stop();
    const [fresh, old] = stopped as [TestNode, TestNode];
    const late = await startNode({ author: false });
    const joined = { ...fresh.member, joinedAt: Date.now() };
    late.mesh.setMembers([late.member, ...nodes.map(({ member }) => member), joined, { ...old.member, joinedAt: 0 }]);
    await vi.waitFor(() => expect(stateOf(late, old)).toBe("dead"), within);
    expect(stateOf(late, fresh)).toBe("unknown");
    await late.mesh.stop();
  });

  test("refuses to publish a ledger revision on a worker", async () => {
    await using nodes = await startCluster(2);
    expect(() => nodes[1]?.mesh.publish({ epoch: 1, revision: 1, records: [] })).toThrow(/not a control plane/);
  });

  test("replicates a ledger that is larger than a message", async () => {
    await using nodes = await startCluster(3);
    await allAlive(nodes);
    const value = "x".repeat(10_000);
    const records = Array.from({ length: 40 }, (_, index) => ({ key: `members/${index}`, value, revision: 3 }));
    nodes[0]?.mesh.publish({ epoch: 1, revision: 3, records });
    await vi.waitFor(() => {
      for (const { mesh } of nodes) expect(mesh.replica.entries.size).toBe(40);
    }, within);
  });

  test("refuses a node that is not a member, and that node's report says so", async () => {
    await using nodes = await startCluster(2);
    await allAlive(nodes);
    const stranger = await startNode({ author: true });
    try {
      // The node knows the members, but they do not know it.
      stranger.mesh.setMembers([stranger.member, ...nodes.map(({ member }) => member)]);
      stranger.mesh.publish({ epoch: 9, revision: 9, records: [] });
      const report = await stranger.mesh.report(never());
      expect(report.map(({ problem }) => problem?.reason)).toEqual(["not-a-member", "not-a-member"]);
      for (const { mesh } of nodes) {
        expect(mesh.view().has(stranger.id)).toBe(false);
        expect(mesh.replica.head).toEqual({ epoch: 0, revision: 0 });
      }
    } finally {
      await stranger.mesh.stop();
    }
  });

  test("distinguishes a node that left from a dead one, and accepts a dead node again", async () => {
    await using nodes = await startCluster(4);
    await allAlive(nodes);
    const [first, second, third, fourth] = nodes as unknown as [TestNode, TestNode, TestNode, TestNode];
    await fourth.mesh.leave();
    await fourth.mesh.stop();
    await vi.waitFor(() => expect(stateOf(first, fourth)).toBe("left"), within);
    await third.mesh.stop();
    await vi.waitFor(() => {
      for (const observer of [first, second]) expect(stateOf(observer, third)).toBe("dead");
    }, within);
    expect([first, second].map((observer) => stateOf(observer, fourth))).toEqual(["left", "left"]);
    const again = await startNode({ author: false, like: third });
    nodes[2] = again;
    introduce([first, second, again, fourth]);
    await vi.waitFor(() => expect(stateOf(first, again)).toBe("alive"), within);
  });

  test("replaces a revision signed by a removed control plane, even if it has a newer epoch", async () => {
    await using nodes = await startCluster(3);
    const [first, second, worker] = nodes as unknown as [TestNode, TestNode, TestNode];
    second.member = { ...second.member, author: true };
    introduce(nodes);
    await allAlive(nodes);
    const records = (value: string) => [{ key: "members/1", value, revision: 5 }];
    // The second control plane recovered its side of a split cluster. That side is then abandoned.
    second.mesh.publish({ epoch: 2, revision: 5, records: records("abandoned") });
    for (const { mesh } of [first, worker]) await vi.waitFor(() => expect(mesh.replica.head.epoch).toBe(2), within);
    expect(first.mesh.publish({ epoch: 1, revision: 8, records: records("goes on") })).toBe(false);
    await second.mesh.stop();
    introduce([first, worker]);
    expect(worker.mesh.replica.head).toEqual({ epoch: 0, revision: 0 });
    expect(first.mesh.publish({ epoch: 1, revision: 8, records: records("goes on") })).toBe(true);
    await vi.waitFor(() => expect(worker.mesh.replica.entries.get("members/1")?.value).toBe("goes on"), within);
  });

  test("recovers from a partition and delivers the changes that a node missed", async () => {
    await using nodes = await startCluster(3);
    await allAlive(nodes);
    const [first, second, third] = nodes as unknown as [TestNode, TestNode, TestNode];
    const all = nodes.map(({ member }) => member);
    // Two nodes remove the third from their members, so they close its connections and refuse new ones.
    first.mesh.setMembers(all.slice(0, 2));
    second.mesh.setMembers(all.slice(0, 2));
    await vi.waitFor(() => expect(stateOf(third, first)).toBe("dead"), within);
    first.mesh.publish({ epoch: 1, revision: 5, records: [] });
    await vi.waitFor(() => expect(second.mesh.replica.head.revision).toBe(5), within);
    expect(third.mesh.replica.head.revision).toBe(0);
    introduce(nodes);
    await allAlive(nodes);
    await vi.waitFor(() => expect(third.mesh.replica.head.revision).toBe(5), within);
  });

  test("reconnects a worker after all known addresses but one have changed", async () => {
    await using nodes = await startCluster(3);
    await allAlive(nodes);
    const [first, second, worker] = nodes as unknown as [TestNode, TestNode, TestNode];
    await Promise.all([worker.mesh.stop(), first.mesh.stop()]);
    // `first` gets a new port, but the ledger and the worker's cache contain the old one.
    nodes[0] = await startNode({ author: true, like: first });
    const stale = [first, second, worker].map(({ member }) => member);
    nodes[0].mesh.setMembers(stale);
    await vi.waitFor(() => expect(stateOf(second, first)).toBe("alive"), within);
    nodes[2] = await startNode({ author: false, like: worker });
    nodes[2].mesh.setMembers(stale);
    const returned = nodes[2];
    const contact = () => returned.mesh.view().get(first.id)?.lastContact;
    await vi.waitFor(() => expect(contact()).toBeDefined(), within);
  });

  test("replaces a connection that is open but delivers nothing", async () => {
    await using nodes = await startCluster(2);
    const [first, second] = nodes as unknown as [TestNode, TestNode];
    await using proxy = await startProxy(second.mesh.port);
    // Only the first node can connect, and only through the proxy.
    first.mesh.setMembers([first.member, { ...second.member, addresses: [`127.0.0.1:${proxy.port}`] }]);
    second.mesh.setMembers([{ ...first.member, addresses: [] }, second.member]);
    await allAlive(nodes);
    const stalledAt = Date.now();
    proxy.stallConnections();
    await vi.waitFor(() => expect(stateOf(first, second)).toBe("dead"), within);
    const contact = () => second.mesh.view().get(first.id)?.lastContact ?? 0;
    await vi.waitFor(() => expect(contact()).toBeGreaterThan(stalledAt + 1_000), within);
    await allAlive(nodes);
  });

  test("reports a wrong clock as the reason if the certificate of an earlier version is not valid yet", async () => {
    await using nodes = await startCluster(1);
    const [node] = nodes as unknown as [TestNode];
    const certificate = (nodeKey: KeyObject) => {
      const { key, peerId } = meshKey(nodeKey);
      const template = { subject: { commonName: peerId }, names: noNames, usages: ["server", "client"] } as const;
      const now = new Date(Date.now() + 2 * 3_600_000);
      return { certificate: selfSign({ ...template, lifetimeMs: 86_400_000, now }, key), key: privateKeyPem(key) };
    };
    const ahead = await startNode({ author: false, certificate });
    try {
      introduce([node, ahead]);
      expect(await reasons(node)).toEqual({ [ahead.id]: "clock" });
    } finally {
      await ahead.mesh.stop();
    }
  });

  test("reports why a peer cannot be reached", async () => {
    await using nodes = await startCluster(1);
    const [node] = nodes as unknown as [TestNode];
    const [stopped, nameless] = await Promise.all([startNode({ author: false }), startNode({ author: false })]);
    await Promise.all([stopped.mesh.stop(), nameless.mesh.stop()]);
    await using other = await startHttpServer();
    const peers = [
      { ...stopped.member, id: "tcp" },
      { ...nameless.member, id: "dns", addresses: ["no-such-host.invalid:6401"] },
    ];
    node.mesh.setMembers([node.member, ...peers]);
    expect(await reasons(node)).toEqual({ tcp: "tcp", dns: "dns" });
    node.mesh.setMembers([node.member, { ...stopped.member, id: "tls", addresses: [`127.0.0.1:${other.port}`] }]);
    expect(await reasons(node)).toEqual({ tls: "tls" });
  });
});

async function reasons(node: TestNode): Promise<Record<string, string | undefined>> {
  const report = await node.mesh.report(never());
  return Object.fromEntries(report.map(({ id, problem }) => [id, problem?.reason]));
}

/** Starts a server that answers everything with an HTTP error and closes the connection. */
async function startHttpServer(): Promise<AsyncDisposable & { readonly port: number }> {
  const server = createServer((socket) => {
    socket.on("error", () => socket.destroy());
    socket.once("data", () => socket.end("HTTP/1.1 400 Bad Request\r\n\r\n"));
  });
  await new Promise<void>((resolve) => {
    server.listen(0, "127.0.0.1", resolve);
  });
  const address = server.address();
  return {
    port: typeof address === "object" && address !== null ? address.port : 0,
    [Symbol.asyncDispose]: async () => {
      await new Promise<unknown>((resolve) => {
        server.close(resolve);
      });
    },
  };
}

/** Forwards connections to a loopback port. `stallConnections` keeps them open but drops all data; new ones work. */
async function startProxy(to: number): Promise<AsyncDisposable & { readonly port: number; stallConnections(): void }> {
  const pairs = new Set<readonly [Socket, Socket]>();
  const server = createServer((from) => {
    const onward = connect(to, "127.0.0.1");
    pairs.add([from, onward]);
    for (const socket of [from, onward]) socket.on("error", () => socket.destroy());
    from.pipe(onward).pipe(from);
  });
  await new Promise<void>((resolve) => {
    server.listen(0, "127.0.0.1", resolve);
  });
  const stalled: (readonly [Socket, Socket])[] = [];
  return {
    port: (server.address() as AddressInfo).port,
    stallConnections: () => {
      for (const pair of pairs) {
        stalled.push(pair);
        for (const socket of pair) socket.unpipe().on("data", () => {});
      }
      pairs.clear();
    },
    [Symbol.asyncDispose]: async () => {
      for (const pair of [...pairs, ...stalled]) for (const socket of pair) socket.destroy();
      await new Promise<unknown>((resolve) => {
        server.close(resolve);
      });
    },
  };
}

import { describe, expect, test } from "vitest";
import type { RoutingMode } from "../../../../../src/core/config/routing.ts";
import { routingNote } from "../../../../../src/subsystems/network/routing/routing-note.ts";
import {
  createTunnelChoice,
  type TunnelChoice,
  type Votes,
} from "../../../../../src/subsystems/network/routing/tunnel-choice.ts";

const v4 = (node: number): string => `10.1.${node}.0/24`;
const v6 = (node: number): string => `fd01::${node}00/120`;
const members = [1, 2, 3].map((node) => ({ id: `n${node}`, name: `n${node}`, podCidrs: [v4(node), v6(node)] }));

/** Three nodes that see each other's votes at once. Those that are not started have an earlier release. */
function cluster(...started: number[]) {
  const state = { mode: "auto" as RoutingMode, now: 0 };
  const published = new Map<string, Votes>();
  const nodes = new Map<number, TunnelChoice>();
  const node = (number: number) => nodes.get(number) as TunnelChoice;

  function settle(): void {
    for (const [number, choice] of nodes) {
      choice.see(new Map(published));
      published.set(`n${number}`, choice.votes()?.wanted ?? {});
    }
    for (const [number, choice] of nodes) {
      choice.see(new Map(published));
      for (const range of members.flatMap(({ id, podCidrs }) => (id === `n${number}` ? [] : podCidrs))) {
        choice.routed(range, choice.usesTunnel(range, undefined) ? "tunnel" : "direct");
      }
    }
  }

  function start(number: number): void {
    const deps = { members: () => members, mode: () => state.mode, now: () => state.now };
    nodes.set(number, createTunnelChoice(`n${number}`, { ...deps, tunnelPort: () => 8472, changed: () => {} }));
    settle();
  }

  function probe(from: number, range: string, isReached: boolean): void {
    state.now += 1_000;
    node(from).probed(range, isReached, state.now);
    settle();
  }

  /** n1 and n2 probe each other. */
  function both(isReached: boolean): void {
    probe(1, v4(2), isReached);
    probe(2, v4(1), isReached);
  }

  started.forEach(start);
  const ways = () => [node(1).wayTo(v4(2)), node(2).wayTo(v4(1))];
  return { state, published, node, settle, start, probe, both, ways };
}

const direct = ["direct", "direct"];
const tunnel = ["tunnel", "tunnel"];

describe("the choice of tunnels", () => {
  test("switches both ends when both fail, only for this pair and IP family", () => {
    const { probe, ways, node } = cluster(1, 2, 3);
    probe(1, v4(2), false);
    expect([ways(), node(2).takeUrgent()]).toEqual([direct, ["n1"]]);
    probe(2, v4(1), false);
    expect(ways()).toEqual(tunnel);
    expect([node(1).wayTo(v6(2)), node(1).wayTo(v4(3))]).toEqual(direct);
  });

  test("probes all other nodes once after a tunnel has helped", () => {
    const { both, node } = cluster(1, 2, 3);
    both(false);
    both(true);
    expect([node(1).takeUrgent(), node(1).takeUrgent()]).toEqual([["n2", "n3"], []]);
  });

  test("never switches for a node that is down or starting", () => {
    const { probe, both, ways, published } = cluster(1, 2);
    for (let round = 0; round < 10; round += 1) probe(1, v4(2), false);
    expect(ways()).toEqual(direct);
    both(true);
    expect(published.get("n1")).toEqual({});
  });

  test("forgets a failure from before a restart", () => {
    const { probe, start, ways } = cluster(1, 2);
    probe(1, v4(2), false);
    start(1);
    probe(2, v4(1), false);
    expect(ways()).toEqual(direct);
  });

  test("keeps a working tunnel while one node is away, and through restarts of both", () => {
    const { probe, both, start, ways } = cluster(1, 2);
    both(false);
    both(true);
    for (let round = 0; round < 10; round += 1) probe(1, v4(2), false);
    start(1);
    start(2);
    expect(ways()).toEqual(tunnel);
  });

  test("undoes a tunnel that does not help, names its port on both nodes, and tries again later", () => {
    const { state, both, ways, node } = cluster(1, 2);
    for (let round = 0; round < 3; round += 1) both(false);
    expect(ways()).toEqual(tunnel);
    both(false);
    both(false);
    expect(ways()).toEqual(direct);
    for (const advice of [node(1).advice(v4(2)), node(2).advice(v4(1))]) expect(advice).toContain("UDP port 8472");
    state.now += 60_000;
    both(false);
    expect(ways()).toEqual(tunnel);
  });

  test("ignores a probe that began before the route changed", () => {
    const { both, node, settle, published } = cluster(1, 2);
    both(false);
    node(1).probed(v4(2), true, 0);
    settle();
    expect(published.get("n1")).toEqual({ [v4(2)]: "wanted" });
  });

  test.each(["remote", "encrypted"] as const)("casts no vote about a route that is %s", (way) => {
    const { node } = cluster(1, 2);
    node(1).routed(v4(2), way);
    node(1).probed(v4(2), false, 1);
    expect(node(1).votes()?.wanted).toEqual({});
  });

  test("changes no route for the votes of a third node", () => {
    const { published, settle, ways, node } = cluster(1, 2);
    published.set("n3", { [v4(1)]: "working", [v4(2)]: "working" });
    settle();
    expect([ways(), node(1).wayTo(v4(3))]).toEqual([direct, "direct"]);
  });

  test("keeps the direct route to an earlier release until it is upgraded, also when tunnels are forced", () => {
    const { state, probe, settle, start, ways, node } = cluster(1);
    probe(1, v4(2), false);
    expect(node(1).advice(v4(2))).toContain("upgrade k8sd on n2");
    state.mode = "tunnel";
    settle();
    const note = routingNote("tunnel", [{ node: "n2", way: node(1).wayTo(v4(2)) }]);
    expect(note?.message).toContain("tunnel has no effect for n2");
    start(2);
    expect(ways()).toEqual(tunnel);
  });

  test("ends its tunnels with network.routing=direct", () => {
    const { state, both, ways, node, published } = cluster(1, 2);
    both(false);
    both(true);
    state.mode = "direct";
    both(false);
    expect([ways(), published.get("n1")]).toEqual([direct, {}]);
    expect(node(1).advice(v4(2))).toContain("network.routing=auto");
  });
});

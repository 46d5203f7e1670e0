import { describe, expect, test } from "vitest";
import type { RoutingMode } from "../../../../../src/core/config/routing.ts";
import type { Host } from "../../../../../src/core/host/host.ts";
import { createNotices } from "../../../../../src/core/node/notices.ts";
import type { KnownMember } from "../../../../../src/core/peers/roster.ts";
import type { EncryptionState } from "../../../../../src/subsystems/network/routing/pod-encryption.ts";
import { type RoutesDeps, routePods, wantedRoutes } from "../../../../../src/subsystems/network/routing/route-pods.ts";
import { createTunnelChoice } from "../../../../../src/subsystems/network/routing/tunnel-choice.ts";

function aMember(id: string, change: Partial<KnownMember> = {}): KnownMember {
  const number = id.slice(1);
  return {
    id,
    name: id,
    role: "worker",
    state: "active",
    addresses: [`10.0.0.${number}`, `fd00::${number}`],
    k8sdAddress: `10.0.0.${number}:6400`,
    publicKeyFingerprint: "",
    podCidrs: [`10.1.${number}.0/24`, `fd01::${number}00/120`],
    changedAt: 0,
    ...change,
  };
}

/** The controller of n1, in a cluster whose nodes have all published that they want no tunnel. */
function routesOfN1(given: Pick<RoutesDeps, "run" | "members"> & Partial<RoutesDeps>, isKnown = true) {
  const deps = {
    mode: () => "auto" as const,
    tunnelPort: () => 8472,
    hasBrokenOffloads: async () => false,
    kernelRoutes: async () => "",
    encryption: { prepare: async () => "off" as const },
    notices: createNotices(),
    ...given,
  };
  const choice = createTunnelChoice("n1", { ...deps, changed: () => {}, now: () => 0 });
  if (isKnown) choice.see(new Map(deps.members().map(({ name }) => [name, {}])));
  return routePods("n1", { ...deps, choice, nat: () => undefined });
}

/** A machine with the routes and interfaces that `ip` prints, which records the other commands. */
function machine(answers: Readonly<Record<string, string>>, done: string[]): Host["run"] {
  return async ([program, ...argv]) => {
    const command = argv.filter((arg) => !/^-(details|oneline)$/.test(arg)).join(" ");
    const isQuestion = / (show|get) /.test(command);
    if (!isQuestion) done.push(`${program} ${command}`);
    return { exitCode: 0, stdout: answers[command] ?? "", stderr: "" };
  };
}

describe("routes to the Pods of other nodes", () => {
  test("lead to the active members in both IP families", () => {
    expect(wantedRoutes("n1", [aMember("n1"), aMember("n2"), aMember("n3", { state: "joining" })])).toEqual([
      { family: "-4", to: "10.1.2.0/24", via: "10.0.0.2" },
      { family: "-6", to: "fd01::200/120", via: "fd00::2" },
    ]);
  });

  test("lead to a node while it is drained", () => {
    const routes = wantedRoutes("n1", [aMember("n1"), aMember("n2", { state: "leaving" })]);
    expect(routes.map(({ to }) => to)).toEqual(["10.1.2.0/24", "fd01::200/120"]);
  });

  test("exist only for IP families in which the node has an address", () => {
    expect(wantedRoutes("n1", [aMember("n2", { addresses: ["10.0.0.2"] })])).toEqual([
      { family: "-4", to: "10.1.2.0/24", via: "10.0.0.2" },
    ]);
  });

  test("are added, corrected and removed without touching correct routes", async () => {
    const done: string[] = [];
    const shown =
      "10.1.2.0/24 via 10.0.0.2 dev eth0 \n10.1.3.0/24 via 10.0.0.9 dev eth0 \n10.1.9.0/24 via 10.0.0.8 dev eth0 \n10.152.183.0/24 dev eth0 scope link \n";
    const run: Host["run"] = async ([, ...argv]) => {
      if (argv.includes("show")) return { exitCode: 0, stdout: shown, stderr: "" };
      if (argv.includes("get")) return { exitCode: 0, stdout: "", stderr: "" };
      done.push(argv.join(" "));
      return { exitCode: 0, stdout: "", stderr: "" };
    };
    const only4 = { addresses: [], podCidrs: [] };
    const members = [
      aMember("n1", only4),
      ...["n2", "n3", "n4"].map((id) => aMember(id, { podCidrs: [`10.1.${id.slice(1)}.0/24`] })),
    ];
    await routesOfN1({
      run,
      members: () => members,
    }).reconcile(AbortSignal.timeout(1_000));
    expect(done).toEqual([
      "-4 route replace 10.1.3.0/24 via 10.0.0.3 proto 107",
      "-4 route replace 10.1.4.0/24 via 10.0.0.4 proto 107",
      "-4 route del 10.1.9.0/24 proto 107",
    ]);
  });

  test("are set as far as possible when the host refuses some, and the error names the refused ones", async () => {
    const done: string[] = [];
    const run: Host["run"] = async ([, ...argv]) => {
      if (argv.includes("show")) return { exitCode: 0, stdout: "10.1.9.0/24 via 10.0.0.8 dev eth0 \n", stderr: "" };
      if (argv.includes("get")) return { exitCode: 0, stdout: "", stderr: "" };
      if (argv.includes("10.1.2.0/24")) throw new Error("Nexthop has invalid gateway.");
      done.push(argv.join(" "));
      return { exitCode: 0, stdout: "", stderr: "" };
    };
    const members = ["n1", "n2", "n3"].map((id) => aMember(id));
    const routes = routesOfN1({
      run,
      members: () => members,
    });
    await expect(routes.reconcile(AbortSignal.timeout(1_000))).rejects.toThrow(
      "cannot route to the Pods of other nodes: 10.1.2.0/24 via 10.0.0.2: Nexthop has invalid gateway.",
    );
    expect(done).toEqual([
      "-4 route replace 10.1.3.0/24 via 10.0.0.3 proto 107",
      "-4 route del 10.1.9.0/24 proto 107",
      "-6 route replace fd01::200/120 via fd00::2 proto 107",
      "-6 route replace fd01::300/120 via fd00::3 proto 107",
      "-6 route del 10.1.9.0/24 proto 107",
    ]);
  });

  test("are compared again only when the kernel's routes or the members change", async () => {
    let looks = 0;
    const run: Host["run"] = async (argv) => {
      if (argv.includes("show")) looks += 1;
      return { exitCode: 0, stdout: "10.1.2.0/24 via 10.0.0.2 dev eth0 \n", stderr: "" };
    };
    const only4 = (id: string) => aMember(id, { podCidrs: [`10.1.${id.slice(1)}.0/24`] });
    let kernel = "a";
    let members = [only4("n1"), only4("n2")];
    const routes = routesOfN1({
      run,
      members: () => members,
      kernelRoutes: async () => kernel,
    });
    const looksIn = async (): Promise<number> => {
      looks = 0;
      await routes.reconcile(AbortSignal.timeout(1_000));
      return looks;
    };
    // The first run also checks the way to the other node.
    await looksIn();
    expect([await looksIn(), await looksIn()]).toEqual([1, 0]);
    kernel = "b";
    expect([await looksIn(), await looksIn()]).toEqual([1, 0]);
    members = [only4("n1")];
    // Until a look finds nothing to change.
    expect([await looksIn(), await looksIn()]).toEqual([1, 1]);
  });

  test("stay as they are while the members are unknown", async () => {
    const run: Host["run"] = () => Promise.reject(new Error("touched"));
    await routesOfN1({
      run,
      members: () => [],
    }).reconcile(AbortSignal.timeout(1_000));
  });

  test.each([
    ["behind a router", "10.0.0.2 via 10.9.0.254 dev eth0 src 10.9.0.1", "3: eth0: <BROADCAST,UP> mtu 9000 qdisc"],
    ["in a VPN", "10.0.0.2 dev wg0 src 10.9.0.1", "3: wg0: <POINTOPOINT,NOARP,UP> mtu 9000 qdisc"],
  ])("lead through a tunnel to a node %s", async (_where, way, link) => {
    const done: string[] = [];
    const uplink = link.split(":")[1]?.trim();
    const run = machine({ "-4 route get 10.0.0.2": way, [`link show dev ${uplink}`]: link }, done);
    const members = [
      aMember("n1", { addresses: ["10.9.0.1"], podCidrs: ["10.1.1.0/24"] }),
      aMember("n2", { podCidrs: ["10.1.2.0/24"] }),
    ];
    const routes = routesOfN1({
      run,
      members: () => members,
    });
    await routes.reconcile(AbortSignal.timeout(1_000));
    const hardware = /lladdr (\S+)/.exec(done.join(" "))?.[1];
    expect(hardware).toMatch(/^02(:[0-9a-f]{2}){5}$/);
    expect(done).toEqual([
      expect.stringMatching(
        /^ip link add k8sd-vxlan4 address 02:\S+ mtu 8950 type vxlan id 107 local 10.9.0.1 dstport 8472 nolearning$/,
      ),
      "ip -4 address replace 10.1.1.0/32 dev k8sd-vxlan4",
      "ip link set dev k8sd-vxlan4 up",
      `ip -4 neigh replace 10.0.0.2 lladdr ${hardware} dev k8sd-vxlan4 nud permanent`,
      `bridge fdb replace ${hardware} dev k8sd-vxlan4 dst 10.0.0.2 self permanent`,
      "ip -4 route replace 10.1.2.0/24 via 10.0.0.2 dev k8sd-vxlan4 onlink proto 107",
    ]);
  });

  test("stay on the nodes' own link when a VPN has a route to it too", async () => {
    const done: string[] = [];
    const answers = {
      "-4 route get 10.0.0.2": "10.0.0.2 dev tailscale0 table 52 src 100.64.0.1",
      "link show dev tailscale0": "4: tailscale0: <POINTOPOINT,MULTICAST,NOARP,UP> mtu 1280 qdisc",
      "-4 address show to 10.0.0.1": "3: eth0    inet 10.0.0.1/24 brd 10.0.0.255 scope global eth0",
      "link show dev eth0": "3: eth0: <BROADCAST,MULTICAST,UP> mtu 1500 qdisc",
    };
    const members = [aMember("n1"), aMember("n2")].map((each) => ({ ...each, podCidrs: each.podCidrs.slice(0, 1) }));
    const run = machine(answers, done);
    const routes = routesOfN1({
      run,
      members: () => members,
    });
    await routes.reconcile(AbortSignal.timeout(1_000));
    expect(done).toEqual(["ip -4 route replace 10.1.2.0/24 via 10.0.0.2 dev eth0 proto 107"]);
  });

  test("leave the tunnel when the node has moved into this machine's network", async () => {
    const done: string[] = [];
    const shown = "10.1.2.0/24 via 10.0.0.2 dev k8sd-vxlan4 onlink \n";
    const near = "10.0.0.2 dev eth0 src 10.0.0.1";
    const run = machine({ "-4 route show proto 107": shown, "-4 route get 10.0.0.2": near }, done);
    const members = [aMember("n1"), aMember("n2")].map((each) => ({ ...each, podCidrs: each.podCidrs.slice(0, 1) }));
    const routes = routesOfN1({
      run,
      members: () => members,
    });
    await routes.reconcile(AbortSignal.timeout(1_000));
    expect(done).toEqual(["ip -4 route replace 10.1.2.0/24 via 10.0.0.2 proto 107"]);
  });

  test("go through WireGuard as soon as all nodes accept encrypted packets, and back", async () => {
    const done: string[] = [];
    const plain = "10.1.2.0/24 via 10.0.0.2 dev eth0 \n";
    const answers = { "-4 route show proto 107": plain, "-4 route get 10.0.0.2": "10.0.0.2 dev eth0 src 10.0.0.1" };
    const members = ["n1", "n2", "n3"].map((id) => aMember(id, { podCidrs: [`10.1.${id.slice(1)}.0/24`] }));
    let state: EncryptionState = "preparing";
    const routes = routesOfN1({
      run: (argv, options) => machine(answers, done)(argv, options),
      members: () => members,
      encryption: { prepare: async () => state },
      kernelRoutes: async () => state,
    });
    const commands = async () => {
      await routes.reconcile(AbortSignal.timeout(1_000));
      return done.splice(0);
    };
    // The new node has no earlier route.
    expect(await commands()).toEqual(["ip -4 route replace 10.1.3.0/24 dev k8sd-wireguard proto 107"]);
    state = "on";
    answers["-4 route show proto 107"] = `${plain}10.1.3.0/24 dev k8sd-wireguard scope link \n`;
    expect(await commands()).toEqual(["ip -4 route replace 10.1.2.0/24 dev k8sd-wireguard proto 107"]);
    state = "off";
    answers["-4 route show proto 107"] =
      "10.1.2.0/24 dev k8sd-wireguard scope link \n10.1.3.0/24 dev k8sd-wireguard scope link \n";
    expect(await commands()).toEqual([
      "ip -4 route replace 10.1.2.0/24 via 10.0.0.2 proto 107",
      "ip -4 route replace 10.1.3.0/24 via 10.0.0.3 proto 107",
    ]);
  });

  const pair = [aMember("n1"), aMember("n2")].map((each) => ({ ...each, podCidrs: each.podCidrs.slice(0, 1) }));
  const onLink = {
    "-4 route get 10.0.0.2": "10.0.0.2 dev eth0 src 10.0.0.1",
    "link show dev eth0": "3: eth0: <BROADCAST,UP> mtu 9001 qdisc",
  };
  const tunnelRoute = "ip -4 route replace 10.1.2.0/24 via 10.0.0.2 dev k8sd-vxlan4 onlink proto 107";

  test("follow network.routing, and the interface of the last tunnel is removed", async () => {
    const done: string[] = [];
    const answers = { ...onLink, "-4 route show proto 107": "10.1.2.0/24 via 10.0.0.2 dev eth0 \n" };
    let mode: RoutingMode = "auto";
    const routes = routesOfN1({ run: machine(answers, done), members: () => pair, mode: () => mode });
    const commands = async () => {
      await routes.reconcile(AbortSignal.timeout(1_000));
      return done.splice(0);
    };
    expect([await commands(), await commands()]).toEqual([[], []]);
    mode = "tunnel";
    expect(await commands()).toEqual(expect.arrayContaining([expect.stringContaining(" mtu 8951 "), tunnelRoute]));
    answers["-4 route show proto 107"] = "10.1.2.0/24 via 10.0.0.2 dev k8sd-vxlan4 onlink \n";
    expect(await commands()).toEqual([]);
    mode = "direct";
    expect(await commands()).toEqual(["ip -4 route replace 10.1.2.0/24 via 10.0.0.2 proto 107"]);
    answers["-4 route show proto 107"] = "10.1.2.0/24 via 10.0.0.2 dev eth0 \n";
    expect(await commands()).toEqual(["ip link delete k8sd-vxlan4"]);
  });

  test("stay in their tunnel after a restart of k8sd, while the API server is away", async () => {
    const done: string[] = [];
    const shown = { "-4 route show proto 107": "10.1.2.0/24 via 10.0.0.2 dev k8sd-vxlan4 onlink \n" };
    const notices = createNotices();
    const routes = routesOfN1({ run: machine({ ...onLink, ...shown }, done), members: () => pair, notices }, false);
    await routes.reconcile(AbortSignal.timeout(1_000));
    expect(done.at(-1)).toBe(tunnelRoute);
    expect(notices.all()).toMatchObject([{ name: "PodRouting", reason: "SwitchedToTunnel", harmless: true }]);
  });

  test("keep the tunnel to another network with network.routing=direct, and a note says so", async () => {
    const done: string[] = [];
    const notices = createNotices();
    const run = machine({ "-4 route get 10.0.0.2": "10.0.0.2 via 10.9.0.254 dev eth0" }, done);
    const routes = routesOfN1({ run, members: () => pair, mode: () => "direct", notices });
    await routes.reconcile(AbortSignal.timeout(1_000));
    expect(done.at(-1)).toBe(tunnelRoute);
    expect(notices.all()).toMatchObject([{ message: expect.stringContaining("direct has no effect for n2") }]);
  });

  test("get a tunnel without offloads on a machine that is known to damage packets", async () => {
    const done: string[] = [];
    const broken = { mode: () => "tunnel" as const, hasBrokenOffloads: async () => true };
    await routesOfN1({ run: machine(onLink, done), members: () => pair, ...broken }).reconcile(
      AbortSignal.timeout(1_000),
    );
    expect(done).toContain("ethtool -K k8sd-vxlan4 tx-checksum-ip-generic off");
  });

  test("are maintained while WireGuard fails, and no new one carries plain text", async () => {
    const done: string[] = [];
    const kept = "10.1.2.0/24 dev k8sd-wireguard scope link \n";
    const answers = { "-4 route show proto 107": `${kept}10.1.9.0/24 dev k8sd-wireguard scope link \n` };
    const members = ["n1", "n2", "n3"].map((id) => aMember(id, { podCidrs: [`10.1.${id.slice(1)}.0/24`] }));
    let state: EncryptionState = "failed";
    const encryption = { prepare: async () => state };
    const routes = routesOfN1({ run: machine(answers, done), members: () => members, encryption });
    await routes.reconcile(AbortSignal.timeout(1_000));
    expect(done.splice(0)).toEqual([
      "ip -4 route replace unreachable 10.1.3.0/24 proto 107",
      "ip -4 route del 10.1.9.0/24 proto 107",
    ]);
    state = "preparing";
    answers["-4 route show proto 107"] = `${kept}unreachable 10.1.3.0/24 \n`;
    await routes.reconcile(AbortSignal.timeout(1_000));
    expect(done).toEqual(["ip -4 route replace 10.1.3.0/24 dev k8sd-wireguard proto 107"]);
  });
});

import { join } from "node:path";
import { killGroup } from "../hosts/exec.ts";
import type { Host } from "../hosts/types.ts";
import { fieldOf } from "../scenarios/membership/join/pods.ts";
import { type Figure, figure } from "./result.ts";

/** Gives test hosts the programs of this directory. */
export const binds = [{ from: join(import.meta.dirname, "..", ".."), to: "/opt/k8sd", readOnly: true }];

export interface Load {
  readonly perSecond: number;
  readonly p50: number;
  readonly p99: number;
  readonly mebibytes: number;
}

/** A network namespace. */
interface Place {
  readonly host: Host;
  readonly namespace: string;
  readonly address: string;
}

export async function podOn(host: Host, name: string, controlPlane: Host): Promise<Place> {
  const address = await fieldOf(controlPlane, "pod", name, ".status.podIP");
  const script = `for n in $(ls /run/netns); do ip netns exec $n ip -4 -o addr | grep -q ' ${address}/' && echo $n; done; true`;
  return { host, address, namespace: (await host.run("sh", "-c", script)).stdout.trim() };
}

const enter = ({ namespace }: Place) => ["nsenter", `--net=/run/netns/${namespace}`];
const podLoad = ["/snap/k8s/current/bin/node", "/opt/k8sd/test/bench/pod-load.ts"];

export const load = async (from: Place, ...argv: string[]): Promise<Load> =>
  JSON.parse((await from.host.run(...enter(from), ...podLoad, ...argv)).stdout) as Load;

/** Starts the servers, and waits until the client reaches them. */
export async function serve(server: Place, client: Place): Promise<Disposable> {
  const child = server.host.spawn([...enter(server), ...podLoad, "serve"]);
  const listens = `for i in $(seq 300); do (exec 3<>/dev/tcp/${server.address}/7001) 2>/dev/null && exit; sleep 0.1; done; exit 1`;
  await client.host.run(...enter(client), "bash", "-c", listens);
  return { [Symbol.dispose]: () => killGroup(child) };
}

/** Pods get at least half the throughput of a plain bridge, whatever their way. */
export const compared = (name: string, { mebibytes, p50 }: Load, plain: Load): readonly Figure[] => [
  figure(`${name}, one connection`, mebibytes, "MiB/s", {
    reference: plain.mebibytes,
    goal: { is: "at least", value: Math.ceil(plain.mebibytes / 2) },
  }),
  figure(`${name}, there and back`, p50, "ms", { reference: plain.p50 }),
];

export async function measureBridge(host: Host): Promise<Load> {
  const bridge = [
    "ip link add bench0 type bridge && ip link set bench0 up",
    ...["a 1", "b 2"].flatMap((each) => {
      const [name, last] = each.split(" ");
      return [
        `ip netns add bench-${name} && ip link add bench-${name} type veth peer name eth0 netns bench-${name}`,
        `ip link set bench-${name} master bench0 up`,
        `ip -n bench-${name} addr add 192.0.2.${last}/24 dev eth0 && ip -n bench-${name} link set eth0 up`,
      ];
    }),
  ];
  await host.run("sh", "-ec", bridge.join("\n"));
  const client = { host, namespace: "bench-a", address: "192.0.2.1" };
  const server = { host, namespace: "bench-b", address: "192.0.2.2" };
  using _server = await serve(server, client);
  return await load(client, "tcp", server.address);
}

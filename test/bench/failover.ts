import { sleep } from "@k8sd/lib/wait.ts";
import { becomesReady, bootstrap, kubectl } from "../expect-node.ts";
import type { Host } from "../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../node.ts";
import { addWatchdog } from "../scenarios/failover/watchdog.ts";
import { placesOf, startWorkloads } from "../scenarios/failover/workloads.ts";
import { joins, joinToken } from "../scenarios/membership/join/nodes.ts";
import { stage } from "../stage.ts";
import { awaitHolder, awaitStandby, setVirtualIp, withKeepalived } from "../virtual-ip.ts";
import { type Figure, figure } from "./result.ts";

/** Longer than Kubernetes takes to replace a Deployment's Pod. A figure of this size means "never". */
const limitSeconds = 400;
/** The requests continue for this long, which is longer than Kubernetes takes to notice a dead node and elect a new leader. */
const requestSeconds = 100;
const config = `datastore-type: etcd
cluster-config: { network: { enabled: true }, metrics-server: { enabled: false } }`;
const never = new AbortController().signal;

/** Seconds after the power cut. */
interface Times {
  readonly lastFailure: number;
  readonly replaced: number;
  readonly stateful: number;
  readonly api: number;
}

/** Cuts the power of the control plane with the virtual IP, with `failover=fenced` and then with `off`. The watchdog is a stand-in. */
export async function benchFailover(): Promise<readonly Figure[]> {
  const staged = await withKeepalived(await stage({ kubernetes: true }));
  await using stack = new AsyncDisposableStack();
  const network = stack.use(await createNodeNetwork(staged));
  const node = async (name: string) => stack.use(await createNode({ staged, network, name }));
  const all = await Promise.all([node("n1"), node("n2"), node("n3")]);
  const [founder, ...others] = all;
  await bootstrap(founder, config);
  for (const host of others) await joins(host, host.name, await joinToken(founder, host.name));
  await becomesReady(founder);
  const { address, kubeconfig } = await setVirtualIp(all);
  for (const host of all) {
    stack.use(await addWatchdog(host));
    await host.writeFile("/root/admin.conf", kubeconfig, 0o600);
  }

  async function measure(level: "fenced" | "off"): Promise<Times> {
    await founder.run("k8s", "set", `failover=${level}`);
    await awaitStandby(all);
    const victim = await awaitHolder(address, all);
    const client = all.find((host) => host !== victim) ?? founder;
    const [web, db] = [`web-${level}`, `db-${level}`];
    await startWorkloads(client, [
      { kind: "Deployment", name: web, prefers: victim.name },
      { kind: "Deployment", name: `other-${level}`, service: web, prefers: client.name },
      { kind: "StatefulSet", name: db, prefers: victim.name },
    ]);
    const places = await placesOf(client);
    if (![web, db].every((name) => places[name] === `ready on ${victim.name}`)) throw new Error(JSON.stringify(places));
    const service = await kubectl(client, "get", "service", web, "-o", "jsonpath={.spec.clusterIP}");
    const failures = requestSteadily(client, service);
    await sleep(2_000, never);
    const cutAt = Date.now();
    await victim.cutPower();
    const secondsUntil = async (holds: () => Promise<boolean>, intervalMs: number): Promise<number> => {
      const seconds = (): number => Math.min((Date.now() - cutAt) / 1_000, limitSeconds);
      while (seconds() < limitSeconds && !(await holds().catch(() => false))) await sleep(intervalMs, never);
      return seconds();
    };
    const hasMoved = (name: string) => async () =>
      new RegExp(`^ready on (?!${victim.name})`).test((await placesOf(client))[name] ?? "");
    const listNodes = [
      "/snap/k8s/current/bin/kubectl",
      "--kubeconfig=/root/admin.conf",
      "--request-timeout=500ms",
      "get",
      "--raw=/api/v1/nodes",
    ];
    const [api, replaced, stateful] = await Promise.all([
      secondsUntil(async () => (await client.tryRun(listNodes)).exitCode === 0, 0),
      secondsUntil(hasMoved(web), 1_000),
      secondsUntil(hasMoved(db), 1_000),
    ]);
    const lastFailure = (Math.max(cutAt, ...(await failures)) - cutAt) / 1_000;
    if (level === "fenced") {
      await victim.boot();
      await waitForDaemon(victim);
      await becomesReady(victim);
    }
    return { lastFailure, replaced, stateful, api };
  }

  const [on, off] = [await measure("fenced"), await measure("off")];
  const compared = (name: string, key: keyof Times, goal: number): Figure =>
    figure(`${name}, beside failover=off`, on[key], "s", { reference: off[key], goal: { is: "at most", value: goal } });
  return [
    compared("last failed request to a Service", "lastFailure", 8),
    compared("replacement Pod ready", "replaced", 45),
    compared("StatefulSet's Pod ready elsewhere", "stateful", 90),
    compared("kubectl through the virtual IP", "api", 5),
  ];
}

/** Sends ten requests a second, each on a new connection. Resolves to the start times of those that failed. */
async function requestSteadily(client: Host, service: string): Promise<readonly number[]> {
  const script = `
    setInterval(() => {
      const at = Date.now();
      const options = { agent: false, signal: AbortSignal.timeout(900) };
      require("node:http").get("http://${service}/", options, (response) => response.resume()).on("error", () => console.log(at));
    }, 100);
    setTimeout(process.exit, ${requestSeconds * 1_000});`;
  const { stdout } = await client.tryRun(["/snap/k8s/current/bin/node", "-e", script], {
    timeoutMs: 2_000 * requestSeconds,
  });
  return stdout
    .split("\n")
    .filter(Boolean)
    .map((line) => Number.parseInt(line, 10));
}

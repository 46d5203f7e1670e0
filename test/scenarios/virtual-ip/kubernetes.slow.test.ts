import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createHost } from "../../hosts/host.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { awaitHolder, awaitStandby, setVirtualIp, withKeepalived } from "../../virtual-ip.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("kubectl through the virtual IP", () => {
  const stack = new AsyncDisposableStack();
  let all: readonly [Host, ...Host[]];
  let client: Host;
  let address: string;

  const kubectl = async (...argv: string[]): Promise<string> =>
    (await client.tryRun(["/opt/k8s/bin/kubectl", "--kubeconfig=/root/admin.conf", "--request-timeout=10s", ...argv]))
      .stdout;
  const works = () => expect.poll(() => kubectl("get", "nodes", "-o", "name"), { interval: 1_000 }).toContain("node/");

  /** Does something to the holder, and waits until the client reaches another control plane. */
  async function moves(event: string, act: (holder: Host) => Promise<unknown>): Promise<Host> {
    await awaitStandby(all);
    const holder = await awaitHolder(address, all);
    const others = all.filter((host) => host !== holder);
    const begun = Date.now();
    await Promise.all([
      act(holder),
      awaitHolder(address, others).then(() => console.log(`${event}: moved after ${Date.now() - begun} ms`)),
    ]);
    await works();
    return holder;
  }

  beforeAll(async () => {
    const staged = await withKeepalived(await stagedForTests());
    const network = stack.use(await createNodeNetwork(staged));
    const node = async (name: string) => stack.use(await createNode({ staged, name, network }));
    all = await Promise.all([node("a"), node("b"), node("c")]);
    const binds = [{ from: staged.snap, to: "/opt/k8s", readOnly: true }];
    client = stack.use(await createHost({ name: "client", network, binds }));
    const [first, ...others] = all;
    await bootstrap(first, "{ datastore-type: etcd, cluster-config: { network: { enabled: true } } }");
    for (const host of others) {
      const token = (await first.run("k8s", "get-join-token", host.name)).stdout.trim();
      await host.run("k8s", "join-cluster", token, "--name", host.name, "--timeout", "4m");
    }
    await becomesReady(first);
  });
  afterAll(() => stack.disposeAsync());

  test("works after 'k8s set', which restarts no component and changes no Node's address", async () => {
    const pids = () =>
      Promise.all(
        all.map(
          async (host) =>
            (await host.run("systemctl", "show", "-P", "MainPID", "k8s-kube-apiserver", "k8s-kubelet", "k8s-etcd"))
              .stdout,
        ),
      );
    const before = await pids();
    const set = await setVirtualIp(all);
    address = set.address;
    expect(set.kubeconfig).toContain(`server: https://${address}:6443`);
    await client.writeFile("/root/admin.conf", set.kubeconfig, 0o600);
    await works();
    expect(await pids()).toEqual(before);
    const described = await kubectl("get", "nodes,endpointslices", "-o", "yaml");
    expect(described).toContain(set.holder.address);
    expect(described).not.toContain(address);
  });

  test("survives a kube-apiserver that hangs, and the address does not move back", async () => {
    const signal = (host: Host, name: string) => host.run("systemctl", "kill", "--signal", name, "k8s-kube-apiserver");
    const former = await moves("hang", (holder) => signal(holder, "STOP"));
    await signal(former, "CONT");
    await awaitStandby(all);
    await works();
    expect((await awaitHolder(address, all)).name).not.toBe(former.name);
  });

  test("survives a kube-apiserver that crashes", async () => {
    await moves("crash", (holder) => holder.run("systemctl", "kill", "--signal", "KILL", "k8s-kube-apiserver"));
  });

  test("survives the restart with which an upgrade ends", async () => {
    await moves("restart", (holder) =>
      holder.run("systemctl", "try-restart", "k8s-kube-apiserver", "k8s-k8s-virtual-ip"),
    );
  });

  test("survives a power cut, and works again after the last control plane has recovered the cluster", async () => {
    const dead = await moves("power cut", (holder) => holder.cutPower());
    const rest = all.filter((host) => host !== dead);
    const second = await awaitHolder(address, rest);
    await second.cutPower();
    const last = await awaitHolder(
      address,
      rest.filter((host) => host !== second),
    );
    const recovered = await last.tryRun(["k8s", "recover", "--yes", "--timeout", "4m"], { timeoutMs: 300_000 });
    expect(recovered.exitCode, recovered.stderr).toBe(0);
    await works();
  });
});

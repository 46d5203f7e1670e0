import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, statusText } from "../../../expect-node.ts";
import { hostsUnavailable } from "../../../hosts/available.ts";
import type { Network } from "../../../hosts/network.ts";
import type { Host } from "../../../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../../../node.ts";
import { type Staged, stagedForTests } from "../../../stage.ts";
import { etcdConfig, joins, joinToken, members } from "./nodes.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const sethostname = process.arch === "arm64" ? 161 : 170;
/** Sets a host name as cloud-init and DHCP clients can: the kernel takes more than the command does. */
const rename = (host: Host, name: string) =>
  host.run("perl", "-e", `my $name = "${name}"; syscall(${sethostname}, $name, length $name) and die`);

describe.skipIf(reason !== undefined)("a cluster", () => {
  let staged: Staged;
  let network: Network;
  let a: Host;
  const open = new AsyncDisposableStack();
  const machine = async (name: string): Promise<Host> =>
    open.use(await createNode({ staged, network, name, flags: ["--agent-only"] }));

  beforeAll(async () => {
    staged = await stagedForTests();
    network = open.use(await createNodeNetwork(staged));
    a = await machine("localhost.localdomain");
    await bootstrap(a, etcdConfig);
  });
  afterAll(() => open.disposeAsync());

  test("whose machines all have the name of their image takes the second one under another name", async () => {
    expect(await members(a)).toEqual({ "localhost.localdomain": "active" });
    const b = await machine("localhost.localdomain");
    const token = await joinToken(a, "--worker");
    const second = await k8s(b, ["join-cluster", token]);
    expect(second.exitCode).toBe(1);
    expect(second.stderr).toContain("with another --name");
    await rename(b, "rack_4");
    const odd = await k8s(b, ["join-cluster", token]);
    expect(odd.exitCode).toBe(1);
    expect(odd.stderr).toContain("Use --name with a name of letters, digits, '-' and '.'");
    await joins(b, "w1", token);
  });

  test("takes in two control planes at the same moment", async () => {
    const [b, c] = await Promise.all([machine("b"), machine("c")]);
    const tokens = [await joinToken(a, "b"), await joinToken(a, "c")];
    await Promise.all([b, c].map((host, at) => joins(host, host.name, tokens[at] ?? "")));
    expect(await members(a)).toMatchObject({ b: "active", c: "active" });
  });

  test("whose machines wake up with other host names keeps its nodes' names", async () => {
    await rename(a, "CI_MISSING.INSTANCE");
    await a.run("systemctl", "restart", "k8sd");
    await waitForDaemon(a);
    await becomesReady(a);
    expect(await statusText(a)).toContain("localhost.localdomain");
  });

  test("takes in a control plane that was rebuilt with its old name and address", async () => {
    const lost = await machine("f");
    await joins(lost, "f", await joinToken(a, "f"));
    const status = () => statusText(a);
    await expect.poll(status, { timeout: 60_000 }).toMatch(/^f +control-plane .* alive/m);
    const { address } = lost;
    await lost.destroy();
    const refused = async () => (await k8s(a, ["get-join-token", "f"])).stderr;
    await expect.poll(refused, { timeout: 60_000 }).toContain("'k8s remove-node f'");
    const rebuilt = open.use(await createNode({ staged, network, name: "f", address, flags: ["--agent-only"] }));
    expect((await k8s(a, ["remove-node", "f"])).exitCode).toBe(0);
    await joins(rebuilt, "f", await joinToken(a, "f"));
  });

  test("with a dead control plane that nobody removed takes in another one", async () => {
    const c = await machine("d");
    const token = await joinToken(a, "d");
    const dead = await machine("e");
    await joins(dead, "e", await joinToken(a, "e"));
    await dead.cutPower();
    await joins(c, "d", token);
    expect(await members(a)).toMatchObject({ d: "active", e: "active" });
  });
});

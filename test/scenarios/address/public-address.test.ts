import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, k8s, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createRouter } from "../../hosts/routers.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const publicIp = "203.0.113.11";
const publicName = "k8s.example.com";
const patience = { timeout: 90_000, interval: 1_000 };

const output = async (host: Host, ...argv: string[]): Promise<string> => (await host.run("k8s", ...argv)).stdout.trim();
const apiServerNames = async (host: Host): Promise<string> =>
  (await host.run("openssl", "x509", "-in", "/etc/kubernetes/pki/apiserver.crt", "-noout", "-ext", "subjectAltName"))
    .stdout;
const proxyFile = async (host: Host): Promise<unknown> =>
  JSON.parse((await host.run("cat", "/var/snap/k8s/common/args/conf.d/k8s-apiserver-proxy.json")).stdout);
/** The hosts at whose mesh port this one is connected, and those that are connected at its own. */
const meshSockets = async (host: Host): Promise<string> =>
  (await host.run("ss", "-Htn", "state", "established", "( dport = :6401 or sport = :6401 )")).stdout;

describe.skipIf(reason !== undefined)("a control plane behind 1:1 NAT", () => {
  const stack = new AsyncDisposableStack();
  let cp: Host;
  let near: Host;
  let far: Host;

  beforeAll(async () => {
    const staged = await stagedForTests();
    const toolsDir = staged.usrLayers.at(-1);
    const network = async (name: string, ipv4Subnet: string) =>
      stack.use(await createNodeNetwork(staged, { name, ipv4Subnet }));
    const outside = await network("internet", "203.0.113.0/24");
    const cloud = await network("cloud", "10.211.0.0/24");
    const home = await network("home", "192.168.1.0/24");
    const node = async (name: string, at: typeof home) =>
      stack.use(await createNode({ staged, name, network: at, flags: ["--agent-only"] }));
    [cp, near, far] = await Promise.all([node("cp", cloud), node("near", cloud), node("far", home)]);
    await createRouter(cloud, {
      outside,
      address: "203.0.113.10",
      publicAddresses: { [cp.address]: publicIp },
      toolsDir,
    });
    await createRouter(home, { outside, address: "203.0.113.20", toolsDir });
    for (const host of [cp, near, far]) await host.run("sh", "-c", `echo ${publicIp} ${publicName} >> /etc/hosts`);
    await cp.run("k8s", "bootstrap", "--public-address", publicIp);
  });
  afterAll(() => stack.disposeAsync());

  test("has its public address in its certificate, in tokens and in 'k8s config'", async () => {
    expect(await apiServerNames(cp)).toContain(`IP Address:${publicIp}`);
    expect(await output(cp, "config")).toContain(`server: https://${publicIp}:6443`);
    const token = JSON.parse(atob(await output(cp, "get-join-token", "--worker"))) as object;
    expect(token).toMatchObject({ join_addresses: [`${cp.address}:6400`, `${publicIp}:6400`] });
    expect(await statusText(cp)).toContain(`${cp.address}:6400 (${publicIp})`);
  });

  test("takes a worker of another network with 'k8s join'", async () => {
    const commands = (await output(cp, "add-node", "--worker", "--format", "short")).split("\n");
    const [, ...argv] = commands.find((line) => line.includes(`${publicIp}:25000`))?.split(" ") ?? [];
    await output(far, ...argv);
    await becomesReady(far);
    await expect.poll(() => statusText(cp), patience).toMatch(/far +worker +\S+ +alive/);
    expect(await proxyFile(far)).toEqual({ endpoints: [`${cp.address}:6443`], fallbacks: [`${publicIp}:6443`] });
  });

  test("is reached at its own address from its own network", async () => {
    const token = await output(cp, "get-join-token", "--worker", "--cidr", `${near.address}/32`);
    const refused = await k8s(near, ["join-cluster", token, "--public-address", publicIp]);
    expect(refused.stderr).toContain(`cannot use ${publicIp} as the public address of near: it belongs to cp`);
    await output(near, "join-cluster", token, "--public-address", "Near.Example.com");
    await expect.poll(() => statusText(cp), patience).toMatch(/near +worker +\S+ \(near.example.com\) +alive/);
    expect(await meshSockets(near)).toContain(cp.address);
    expect(await meshSockets(near)).not.toContain(publicIp);
  });

  test("gives no worker a certificate for a public address", async () => {
    const certificate = await near.run("openssl", "x509", "-in", "/etc/kubernetes/pki/kubelet.crt", "-noout", "-text");
    expect(certificate.stdout).not.toContain("example.com");
    await near.run("ip", "address", "add", `${publicIp}/32`, "dev", "eth0");
    const refused = await k8s(near, ["set-address", publicIp]);
    await near.run("ip", "address", "del", `${publicIp}/32`, "dev", "eth0");
    expect(refused.stderr).toContain("cannot use the address of cp");
    await output(near, "set-address", "--public-address", "none");
    await expect.poll(() => statusText(cp), patience).not.toContain("near.example.com");
  });

  test("changes it to a DNS name, which stays in renewed certificates and serves a restarted worker", async () => {
    expect(await output(cp, "set-address", "--public-address", publicName)).toContain(
      `Its public address is ${publicName}.`,
    );
    await output(cp, "refresh-certs", "--expires-in", "1y");
    expect(await apiServerNames(cp)).toContain(`DNS:${publicName}`);
    expect(await apiServerNames(cp)).not.toContain(publicIp);
    await expect.poll(() => statusText(far), patience).toContain(`(${publicName})   alive`);
    await far.run("systemctl", "restart", "k8sd");
    await waitForDaemon(far);
    await becomesReady(far);
    await output(far, "refresh-certs", "--expires-in", "1y");
  });

  test("keeps it through a restore", async () => {
    await output(cp, "snapshot", "key", "--out", "/root/key");
    await output(cp, "snapshot", "save", "--directory", "/root/saved");
    await cp.run("sh", "-c", "k8s snapshot restore /root/saved/* --key-file /root/key --yes");
    await becomesReady(cp);
    expect(await statusText(cp)).toContain(`(${publicName})`);
    expect(await apiServerNames(cp)).toContain(`DNS:${publicName}`);
    await expect.poll(() => statusText(cp), patience).toMatch(/far +worker +\S+ +alive/);
  });

  test("gives it up, and the worker that depends on it names --peer", async () => {
    await output(cp, "set-address", "--public-address", "none");
    expect(await apiServerNames(cp)).not.toContain(publicName);
    expect(await output(cp, "config")).toContain(`server: https://${cp.address}:6443`);
    await cp.powerOff();
    await expect
      .poll(() => statusText(far), patience)
      .toMatch(/ControlPlaneAnswers: .*'k8s set-address --peer NAME=ADDRESS'/);
  });
});

import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { becomesReady, bootstrap, k8s, kubectl, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { addAddress, otherAddress } from "./addresses.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const unplug = "ip addr flush dev eth0; ip link set eth0 down";
const unit = `[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
ExecStart=/bin/sh -c '${unplug}'
[Install]
WantedBy=sysinit.target
`;
const patience = { timeout: 180_000, interval: 2_000 };

describe.skipIf(reason !== undefined)("a single node without a link", () => {
  let host: Host;
  let service = "";

  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests({ images: ["coredns"] }) });
    await bootstrap(host, "cluster-config: { network: { enabled: true }, dns: { enabled: true } }");
    await becomesReady(host);
    await kubectl(host, "create", "deployment", "web", `--image=${webImage}`, "--port=80");
    await kubectl(host, "expose", "deployment", "web");
    await kubectl(host, "rollout", "status", "deployment/web", "--timeout=120s");
    service = await kubectl(host, "get", "service", "web", "-o", "jsonpath={.spec.clusterIP}");
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  const links = async (): Promise<string> => (await host.run("ip", "-brief", "address")).stdout;

  /** Needs exec, DNS and a Service. */
  async function works(): Promise<void> {
    const inPod = (script: string) =>
      expect.poll(async () => {
        const { stdout, stderr } = await k8s(host, ["kubectl", "exec", "deployment/web", "--", "sh", "-c", script]);
        return stdout + stderr;
      }, patience);
    await inPod("nslookup web.default.svc.cluster.local").toContain(service);
    await inPod(`printf 'GET /cgi-bin/hostname HTTP/1.0\\r\\n\\r\\n' | nc -w 5 ${service} 80`).toMatch(/^web-/m);
    await becomesReady(host);
  }

  test("keeps DNS, Services and exec working after a boot, without a default route", async () => {
    await host.writeFile("/etc/systemd/system/unplug.service", unit);
    await host.run("systemctl", "enable", "unplug");
    // NetworkManager and DHCP clients leave no name servers.
    await host.writeFile("/etc/resolv.conf", "");
    await host.powerOff();
    await host.boot();
    await waitForDaemon(host);
    await works();
    expect(await statusText(host)).toContain("AddressPresent: this node works offline");
    expect((await host.run("ip", "route", "show", "default")).stdout).toBe("");
  });

  test("refuses a loopback address at once", async () => {
    const { stderr } = await k8s(host, ["set-address", "127.0.0.1"]);
    expect(stderr).toContain("cannot move the node to 127.0.0.1: Pods cannot reach the API server");
  });

  test("releases its address as soon as the link is back, and works when the interface has it again", async () => {
    await host.run("ip", "link", "set", "eth0", "up");
    await expect.poll(links, patience).not.toContain(`${host.address}/`);
    await addAddress(host, host.address);
    await works();
    await expect.poll(() => statusText(host), patience).not.toContain("AddressPresent");
  });

  test("works after it has lost the link, and moves when the link returns with another address", async () => {
    await host.run("sh", "-c", unplug);
    await expect.poll(links, patience).toContain("k8sd-offline");
    await works();
    await host.run("ip", "link", "set", "eth0", "up");
    await addAddress(host, otherAddress(host));
    await expect.poll(() => statusText(host), patience).toContain(`${otherAddress(host)}:6400`);
    await works();
    expect(await links()).not.toContain("k8sd-offline");
  });

  test("leaves no interface behind", async () => {
    await host.run("sh", "-c", unplug);
    await expect.poll(links, patience).toContain("k8sd-offline");
    const left = await k8s(host, ["leave", "--force"]);
    expect(left.exitCode, left.stderr).toBe(0);
    await expect.poll(links, patience).not.toContain("k8sd-offline");
  });
});

import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s } from "../../expect-node.ts";
import { expectRemoved } from "../../expect-removed.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host, HostSnapshot } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { fetches, fieldOf, startPod } from "../membership/join/pods.ts";
import { expectPolicyEnforced, expectTraffic, nodePort, startWeb } from "./web-node.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/**
 * A stand-in for a kernel without nft_compat and the xt_* modules, because hosts share this machine's kernel. As there, iptables
 * lists rules and creates chains, and refuses each rule with an extension.
 */
const withoutModules = `#!/bin/sh
real=/usr/sbin/\${0##*/}
[ ! -e /etc/modules-installed ] || exec "$real" "$@"
input=
case "$0 $*" in *--version*) ;; *-restore*) input=$(cat) ;; esac
case "$* $input" in
  *"-m "* | *"-j MASQUERADE"* | *"-j DNAT"* | *"-j REJECT"* | *"-j MARK"*)
    echo "Warning: Extension comment revision 0 not supported, missing kernel module?" >&2
    echo "iptables v1.8.11 (nf_tables): RULE_APPEND failed (No such file or directory)" >&2
    exit 4 ;;
esac
printf '%s\\n' "$input" | "$real" "$@"
`;

describe.skipIf(reason !== undefined)("a node whose kernel lacks the modules of iptables", () => {
  let layer: string;
  let host: Host;
  let before: HostSnapshot;

  beforeAll(async () => {
    layer = await mkdtemp(join(tmpdir(), "k8sd-layer-"));
    await mkdir(join(layer, "local/sbin"), { recursive: true });
    for (const name of ["iptables", "iptables-restore", "ip6tables", "ip6tables-restore"]) {
      await writeFile(join(layer, "local/sbin", name), withoutModules, { mode: 0o755 });
    }
    // In an overlay, this device hides the file of a lower layer.
    const hide = "for name in ip ip6; do for end in '' -save -restore; do mknod $name\"tables$end\" c 0 0; done; done";
    await mkdir(join(layer, "hiding/sbin"), { recursive: true });
    await execa("sh", ["-ec", hide], { cwd: join(layer, "hiding/sbin") });
    const staged = await stagedForTests();
    host = await createNode({ staged: { ...staged, usrLayers: [layer, ...staged.usrLayers] } });
    before = await host.snapshot();
  });
  afterAll(async () => {
    await host?.[Symbol.asyncDispose]();
    await rm(layer, { recursive: true, force: true });
  });

  const proxyArgs = () => host.readFile("/var/snap/k8s/common/args/kube-proxy");

  test("passes the check, and refuses a mode of kube-proxy that needs iptables", async () => {
    expect((await host.run("k8sd", "x-check")).stdout).toContain("this node uses nftables");
    const config = "cluster-config: {network: {enabled: true}}\nextra-node-kube-proxy-args: {--proxy-mode: ipvs}";
    await expect(bootstrap(host, config)).rejects.toThrow(/--proxy-mode=ipvs needs iptables.*kernel-modules-extra/s);
  });

  test("names the remedy when /dev/shm cannot be written", async () => {
    const script = "mount -o remount,bind,ro /dev/shm; k8sd x-check";
    const { stderr } = await host.tryRun(["unshare", "--mount", "sh", "-c", script]);
    expect(stderr).toMatch(/cannot be written to \/dev\/shm.*mount -t tmpfs/);
  });

  test("serves Pods, Services, node ports and host ports, and masquerades", async () => {
    await bootstrap(host);
    await startWeb(host);
    await expectTraffic(host);
    await becomesReady(host);
    expect(await proxyArgs()).toMatch(/--proxy-mode="?nftables/);
    expect((await host.run("iptables-save")).stdout).not.toMatch(/K8SD|KUBE-SERVICES|CNI-/);
    expect((await host.tryRun(["curl", "-s", "--max-time", "3", `http://127.0.0.1:${nodePort}`])).exitCode).not.toBe(0);
  });

  test("enforces policies", () => expectPolicyEnforced(host));

  test("restores all rules after a flush, and keeps nftables when iptables begins to work", async () => {
    await host.run("touch", "/etc/modules-installed");
    await host.run("systemctl", "restart", "k8sd");
    await becomesReady(host);
    await host.run("nft", "flush", "ruleset");
    await expectTraffic(host);
    expect(await proxyArgs()).toMatch(/--proxy-mode="?nftables/);
    expect((await host.run("nft", "list", "table", "ip", "cni_hostport")).stdout.match(/dnat to/g)).toHaveLength(1);
    await host.run("rm", "/etc/modules-installed");
  });

  test("is joined by a worker without the programs of iptables, which leaves nothing behind", async () => {
    const staged = await stagedForTests();
    const usrLayers = [join(layer, "hiding"), ...staged.usrLayers];
    await using worker = await createNode({ name: "w1", network: host.network, staged: { ...staged, usrLayers } });
    const empty = await worker.snapshot();
    const token = (await host.run("k8s", "get-join-token", "w1", "--worker")).stdout.trim();
    const joined = await k8s(worker, ["join-cluster", token, "--address", worker.address, "--timeout", "4m"]);
    expect(joined.exitCode, joined.stderr).toBe(0);
    await startPod(host, "far", "w1", "sleep", "86400");
    await fetches(host, "far", await fieldOf(host, "service", "web", ".spec.clusterIP"), "web");
    const left = await k8s(worker, ["leave", "--force"]);
    expect(left.exitCode, left.stderr).toBe(0);
    await expectRemoved(worker, { before: empty });
  });

  test("leaves nothing behind", async () => {
    await host.run("rm", "-r", "/root/.kube");
    const { exitCode, stderr } = await k8s(host, ["leave", "--force"]);
    expect(exitCode, stderr).toBe(0);
    await expectRemoved(host, { before });
  });
});

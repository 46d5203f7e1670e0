import { describe, expect, test } from "vitest";
import { chooseFirewall } from "../../../../src/core/host/firewall-backend.ts";
import { checkNetwork, type NetworkNeeds } from "../../../../src/core/host/preflight-network.ts";
import { nftOfUbuntu, standInPrograms } from "../../../support/stand-in-programs.ts";
import { paths } from "../../../unit/core/components/support.ts";

const signal = AbortSignal.timeout(120_000);

/** Stand-ins, so that the tests need no root. The scenarios run the trials with the real programs. */
const complete = {
  unshare: 'shift 2; exec "$@"',
  iptables: "",
  "iptables-restore": "",
  nft: nftOfUbuntu,
  ip: "",
  bridge: "",
  ethtool: "",
  modprobe: "",
};
const withoutModules = `echo 'Warning: Extension comment revision 0 not supported, missing kernel module?' >&2
echo 'line 2: RULE_APPEND failed (No such file or directory)' >&2; exit 4`;
const noNamespaces = "echo 'unshare: unshare failed: Operation not permitted' >&2; exit 1";

type Changes = Partial<Record<keyof typeof complete, string | null>>;

/** @param changes null for a missing program */
async function check(changes: Changes, needs: Partial<NetworkNeeds> = {}) {
  await using stack = new AsyncDisposableStack();
  const scripts = Object.entries({ ...complete, ...changes }).flatMap(([name, text]) =>
    text === null ? [] : [[name, text] as const],
  );
  const { run, directory } = await standInPrograms(stack, Object.fromEntries(scripts));
  const firewall = await chooseFirewall({ host: { run, paths: { ...paths, root: "/" } }, kubernetes: true }, signal);
  const { conflicts, notes } = await checkNetwork(
    { firewall, proxyMode: firewall, builtIn: true, families: [4], ...needs },
    { run, paths: { ...paths, root: directory } },
    signal,
  );
  return { firewall, conflicts: conflicts.map(({ message, remedy }) => `${message}. ${remedy}`), notes };
}

const matching = (...patterns: RegExp[]) => patterns.map((pattern) => expect.stringMatching(pattern));

describe("the trials of the network programs", () => {
  test("choose iptables on a complete machine, and have no remark", async () => {
    expect(await check({})).toEqual({ firewall: "iptables", conflicts: [], notes: [] });
  });

  test.each([
    ["its modules", withoutModules],
    ["its program", null],
  ])("choose nftables where iptables lacks %s", async (_, restore) => {
    const notes = matching(/uses nftables/);
    expect(await check({ "iptables-restore": restore })).toEqual({ firewall: "nftables", conflicts: [], notes });
  });

  test.each<[string, Changes, Partial<NetworkNeeds>, RegExp]>([
    ["neither backend", { "iptables-restore": null, nft: null }, {}, /iptables or nftables.*package nftables/],
    ["no br_netfilter", { modprobe: "exit 1" }, {}, /br_netfilter is missing.*kernel-modules-extra/],
    ["no veth", { ip: "echo 'Error: Unknown device type.' >&2; exit 2" }, {}, /to a bridge \(Error: Unknown device/],
    ["no ip6tables for IPv6 Pods", {}, { families: [4, 6] }, /rules for IPv6.*package iptables/],
    ["no nft for the user's mode", { nft: null }, { proxyMode: "nftables" }, /with nftables.*package nftables/],
    ["no iptables for the user's mode", { "iptables-restore": null }, { proxyMode: "ipvs" }, /ipvs needs iptables/],
  ])("refuse a machine with %s", async (_, changes, needs, pattern) => {
    expect((await check(changes, needs)).conflicts).toEqual(matching(pattern));
  });

  test("only warn of programs that a node can be ready without", async () => {
    const notes = matching(/NetworkPolicies.*package nftables/, /tunnel.*package iproute2/, /package ethtool/);
    expect(await check({ nft: null, bridge: null, ethtool: null })).toMatchObject({ conflicts: [], notes });
  });

  test("refuse nothing that they could not try", async () => {
    const notes = matching(/were not tested: .*not permitted/);
    expect(await check({ unshare: noNamespaces })).toEqual({ firewall: "iptables", conflicts: [], notes });
    expect(await check({ unshare: noNamespaces, iptables: null })).toMatchObject({ firewall: "nftables" });
  });

  test("ask nothing of a machine whose Pod network also replaces kube-proxy", async () => {
    const changes = { "iptables-restore": null, nft: null, ip: null, modprobe: null };
    expect((await check(changes, { builtIn: false, proxyMode: undefined })).conflicts).toEqual([]);
  });
});

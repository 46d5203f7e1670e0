import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { Host } from "../../../../../src/core/host/host.ts";
import { createPaths } from "../../../../../src/core/host/paths.ts";
import { createRun } from "../../../../../src/core/host/run.ts";
import { meshKey } from "../../../../../src/core/mesh/peer-id.ts";
import { wireguardPublicKey } from "../../../../../src/core/mesh/wireguard-key.ts";
import { createNotices } from "../../../../../src/core/node/notices.ts";
import type { KnownMember } from "../../../../../src/core/peers/roster.ts";
import { generateKey } from "../../../../../src/core/pki/keys.ts";
import { createPodEncryption } from "../../../../../src/subsystems/network/routing/pod-encryption.ts";
import { ensureWireguardLink, findWireguardObstacle } from "../../../../../src/subsystems/network/routing/wireguard.ts";
import { wireguardPeers } from "../../../../../src/subsystems/network/routing/wireguard-peers.ts";

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "k8sd-encryption-"));
});
afterEach(() => rm(directory, { recursive: true }));

const signal = AbortSignal.timeout(20_000);
const keys = { n1: generateKey(), n2: generateKey(), n3: generateKey() };

function aMember(id: keyof typeof keys, change: Partial<KnownMember> = {}): KnownMember {
  const number = id.slice(1);
  return {
    id,
    name: id,
    role: "worker",
    state: "active",
    publicKeyFingerprint: "",
    changedAt: 0,
    addresses: [`10.0.0.${number}`, `fd00::${number}`],
    k8sdAddress: `10.0.0.${number}:6400`,
    podCidrs: [`10.1.${number}.0/24`, `fd01::${number}00/120`],
    meshPeer: meshKey(keys[id]).peerId,
    ...change,
  };
}

test("encrypted packets go to active and leaving nodes with Pods, at an address that both can use", () => {
  const members = [
    aMember("n1"),
    aMember("n2", { addresses: ["fd00::2"] }),
    aMember("n3", { addresses: ["10.0.0.3"], state: "leaving" }),
    aMember("n3", { id: "joining", state: "joining" }),
    aMember("n3", { id: "without-pods", podCidrs: [] }),
  ];
  const publicKey = wireguardPublicKey(meshKey(keys.n2).peerId);
  const peersOf = (...own: string[]) => wireguardPeers({ selfId: "n1", own, members, encrypts: true });
  expect(peersOf("fd00::1")).toEqual([{ publicKey, address: "fd00::2", allowed: ["10.1.2.0/24", "fd01::200/120"] }]);
  expect(peersOf("10.0.0.1", "fd00::1").map(({ address }) => address)).toEqual(["fd00::2", "10.0.0.3"]);
});

test("WireGuard gets the other nodes, the packet size and an address, and no key stays on the disk", async () => {
  const paths = createPaths({ root: directory, snap: join(directory, "snap"), snapCommon: directory });
  const link = join(directory, "sys/class/net/k8sd-wireguard");
  const done: string[] = [];
  let config = "";
  let fails = false;
  const run: Host["run"] = async (argv) => {
    if (fails) throw new AppError("internal", "the kernel said no");
    done.push(argv.join(" "));
    if (argv.includes("add")) await mkdir(link, { recursive: true });
    if (argv[0] === "wg") config = await readFile(argv.at(-1) ?? "", "utf8");
    return { exitCode: 0, stdout: "", stderr: "" };
  };
  const notices = createNotices();
  let isWanted = false;
  const encryption = createPodEncryption("n1", {
    host: { run, paths },
    notices,
    nodeKey: keys.n1,
    nat: () => undefined,
    dialedAddress: () => undefined,
    isWanted: () => isWanted,
    spec: () => ({
      addresses: ["10.0.0.1"],
      machine: { mtus: { "10.0.0.1": 9000 } } as never,
      network: { nodePodCidrs: ["10.1.1.0/24", "fd01::100/120"] } as never,
    }),
  });
  const members = [aMember("n1"), aMember("n2")];
  expect(await encryption.prepare(members, signal)).toBe("off");
  expect(done).toEqual([]);

  isWanted = true;
  expect(await encryption.prepare(members, signal)).toBe("preparing");
  expect(done.splice(0)).toEqual([
    "ip link add k8sd-wireguard type wireguard",
    `wg syncconf k8sd-wireguard ${paths.wireguardConfig}`,
    "ip -4 address replace 10.1.1.0/32 dev k8sd-wireguard",
    "ip -6 address replace fd01::100/128 nodad dev k8sd-wireguard",
    "ip link set dev k8sd-wireguard mtu 8920 up",
  ]);
  expect(config).toMatch(/^\[Interface\]\nPrivateKey = \S{43}=\nListenPort = 51871\n\n\[Peer\]\nPublicKey = \S{43}=\n/);
  expect(config).toContain("Endpoint = 10.0.0.2:51871\nAllowedIPs = 10.1.2.0/24, fd01::200/120\n");
  await expect(readFile(paths.wireguardConfig)).rejects.toThrow("ENOENT");

  await encryption.prepare(members, signal);
  expect(done).toEqual([]);
  // Something else deleted the interface.
  await rm(link, { recursive: true });
  await encryption.prepare(members, signal);
  expect(done.splice(0)).toContain("ip link add k8sd-wireguard type wireguard");

  fails = true;
  expect(await encryption.prepare([...members, aMember("n3")], signal)).toBe("failed");
  const message = expect.stringContaining("the kernel said no");
  expect(notices.all()).toMatchObject([{ name: "PodsEncrypted", reason: "NoWireGuard", message }]);
  fails = false;
  await encryption.prepare([...members, aMember("n3")], signal);
  expect(notices.all()).toEqual([]);
  expect(config).toContain("Endpoint = 10.0.0.3:51871");
});

/** A machine whose only programs are stand-ins, because few test machines have WireGuard, and none may load AppArmor profiles. */
async function machineWith(scripts: Readonly<Record<string, string>>) {
  const bin = await mkdtemp(join(directory, "bin-"));
  await symlink("/bin/sh", join(bin, "sh"));
  for (const [name, script] of Object.entries({ unshare: 'shift 2; exec "$@"', ip: "", ...scripts })) {
    await writeFile(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  const paths = createPaths({ root: directory, snap: join(directory, "snap"), snapCommon: directory });
  return { paths, run: createRun({ PATH: bin }) };
}

/** Stands in for `wg` under the AppArmor profile of Ubuntu 25.04 and later, which lets it open files in one directory. */
const confinedWg = (allowed: string): string => `[ "$1" = --version ] && exit
case $3 in ${join(directory, allowed)}/*) read -r line <"$3" ;; *) echo "fopen: Permission denied" >&2; exit 1 ;; esac`;

test("wg gets its configuration where AppArmor lets it read, and nothing stays there", async () => {
  const host = await machineWith({ wg: confinedWg("etc/wireguard") });
  const end = { addresses: ["10.1.1.0"], mtu: 1500, config: "[Interface]\n" };
  expect(await findWireguardObstacle(host, signal)).toBeUndefined();
  await ensureWireguardLink(end, host, signal);
  expect(await readdir(join(directory, "etc"))).toEqual([]);
  await mkdir(join(directory, "etc/wireguard"));
  await ensureWireguardLink(end, host, signal);
  expect(await readdir(join(directory, "etc/wireguard"))).toEqual([]);
});

test("a trial finds what a machine lacks for WireGuard", async () => {
  const obstacle = async (scripts: Record<string, string>) => findWireguardObstacle(await machineWith(scripts), signal);
  const noKernel = { wg: "", ip: 'echo "Error: Unknown device type." >&2; exit 2' };
  expect(await obstacle({})).toContain("wireguard-tools");
  expect(await obstacle(noKernel)).toBe("its kernel has no WireGuard");
  expect(await obstacle({ wg: confinedWg("elsewhere") })).toBe("a trial of WireGuard failed: fopen: Permission denied");
  // A program in user space provides the interface.
  await mkdir(join(directory, "sys/class/net/k8sd-wireguard"), { recursive: true });
  expect(await obstacle(noKernel)).toBeUndefined();
  expect(await obstacle({ wg: confinedWg("elsewhere") })).toContain("Permission denied");
});

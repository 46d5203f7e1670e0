import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { Host } from "../../../../../src/core/host/host.ts";
import { createPaths } from "../../../../../src/core/host/paths.ts";
import { meshKey } from "../../../../../src/core/mesh/peer-id.ts";
import { wireguardPublicKey } from "../../../../../src/core/mesh/wireguard-key.ts";
import { createNotices } from "../../../../../src/core/node/notices.ts";
import type { KnownMember } from "../../../../../src/core/peers/roster.ts";
import { generateKey } from "../../../../../src/core/pki/keys.ts";
import { createPodEncryption, wireguardPeers } from "../../../../../src/subsystems/network/routing/pod-encryption.ts";
import { findWireguardObstacle } from "../../../../../src/subsystems/network/routing/wireguard.ts";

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
  expect(wireguardPeers("n1", ["fd00::1"], members)).toEqual([
    { publicKey, address: "fd00::2", podCidrs: ["10.1.2.0/24", "fd01::200/120"] },
  ]);
  expect(wireguardPeers("n1", ["10.0.0.1", "fd00::1"], members).map(({ address }) => address)).toEqual([
    "fd00::2",
    "10.0.0.3",
  ]);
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
  await expect(encryption.prepare([...members, aMember("n3")], signal)).rejects.toThrow("the kernel said no");
  expect(notices.all()).toMatchObject([{ name: "PodsEncrypted", reason: "NoWireGuard" }]);
  fails = false;
  await encryption.prepare([...members, aMember("n3")], signal);
  expect(notices.all()).toEqual([]);
  expect(config).toContain("Endpoint = 10.0.0.3:51871");
});

test("a machine says what it lacks for WireGuard", async () => {
  const paths = createPaths({ root: directory, snap: join(directory, "snap"), snapCommon: directory });
  const lacking = (...programs: string[]): Host["run"] => {
    return async ([program = ""]) => {
      if (programs.includes(program)) throw new AppError("not-found", `cannot run ${program}`);
      return { exitCode: 0, stdout: "", stderr: "" };
    };
  };
  const obstacle = (run: Host["run"]) => findWireguardObstacle({ run, paths }, signal);
  expect(await obstacle(lacking("wg"))).toContain("wireguard-tools");
  expect(await obstacle(lacking("modprobe"))).toBe("its kernel has no WireGuard");
  expect(await obstacle(lacking())).toBeUndefined();
  // The module is loaded, and a container has no modprobe.
  await mkdir(join(directory, "sys/module/wireguard"), { recursive: true });
  await writeFile(join(directory, "sys/module/wireguard/version"), "1.0.0\n");
  expect(await obstacle(lacking("modprobe"))).toBeUndefined();
});

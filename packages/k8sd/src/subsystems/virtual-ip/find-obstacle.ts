import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { errorText } from "@k8sd/lib/app-error.ts";
import { z } from "zod";
import { pkiFiles } from "../../core/components/certificates.ts";
import type { NodeSpec } from "../../core/components/component.ts";
import { virtualIpService } from "../../core/components/keepalived.ts";
import type { Host } from "../../core/host/host.ts";
import { probePort } from "../../core/host/probe-port.ts";
import type { Placement } from "../../core/host/virtual-ip.ts";
import { missingDns } from "../../core/pki/certificate-table.ts";
import { readCertificates } from "../../core/pki/x509.ts";
import { type Obstacle, placeAddress } from "./place-address.ts";

export type Machine = Pick<Host, "paths" | "run" | "interfaces">;

/** The kernel asks three times in this time. */
const resolveMs = 2_500;
const neighbours = z.array(z.object({ dst: z.string(), lladdr: z.string().optional() }));

/** Checks whether this machine can hold a virtual IP. Sends nothing. */
export async function findObstacle(
  address: string,
  { addresses }: Pick<NodeSpec, "addresses">,
  host: Machine,
  signal: AbortSignal,
): Promise<Obstacle | undefined> {
  const place = placeAddress(address, addresses, host.interfaces());
  return "reason" in place ? place : findMissingProgram(host, signal);
}

export async function findMissingProgram({ paths, run }: Machine, signal: AbortSignal): Promise<Obstacle | undefined> {
  try {
    const { exitCode } = await run([join(paths.bin, virtualIpService), "--version"], { signal, okExitCodes: [127] });
    if (exitCode === 0) return undefined;
    return { reason: "keepalived is missing", remedy: "Install the package keepalived on all control planes." };
  } catch (error) {
    signal.throwIfAborted();
    return { reason: `keepalived does not work: ${errorText(error)}`, remedy: "Install its package again." };
  }
}

/**
 * Looks for a machine that answers for the address with ARP or neighbour discovery, which no firewall hides.
 * @param peers addresses of the control planes that may hold it
 */
export async function findOtherOwner(
  { address, device }: Placement,
  { peers, port }: { readonly peers: readonly string[]; readonly port: number },
  { run }: Machine,
  signal: AbortSignal,
): Promise<Obstacle | undefined> {
  await run(["ip", "neighbour", "flush", "to", address, "dev", device], { signal });
  await probePort({ host: address, port }, signal, resolveMs);
  const { stdout } = await run(["ip", "-json", "neighbour", "show", "dev", device], { signal });
  const known = neighbours.parse(JSON.parse(stdout));
  const owner = known.find(({ dst }) => dst === address)?.lladdr;
  if (owner === undefined || known.some(({ dst, lladdr }) => lladdr === owner && peers.includes(dst))) return undefined;
  return {
    reason: `another machine (${owner}) uses ${address}`,
    remedy: "Choose an unused address, or remove it from that machine.",
  };
}

/** k8sd adds the names itself when it has the key of the CA. */
export async function findMissingName(names: readonly string[], spec: NodeSpec): Promise<Obstacle | undefined> {
  if (spec.signing.ca) return undefined;
  const file = pkiFiles(spec.paths).apiserver.crt;
  const [certificate] = readCertificates(await readFile(file, "utf8"), file);
  const missing = names.find((name) => missingDns(certificate, name) !== undefined);
  if (missing === undefined) return undefined;
  return {
    reason: `the certificate of its API server lacks ${missing}, and k8sd does not have the key of the CA`,
    remedy: "Supply one with this name first, with 'k8s refresh-certs --external-certificates'.",
  };
}

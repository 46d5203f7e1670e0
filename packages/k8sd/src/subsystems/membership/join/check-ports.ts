import type { CheckPortsResponse, NeededPort, ReserveRequest } from "@k8sd/api-types";
import { splitHostPort } from "@k8sd/lib/address.ts";
import { AppError, isKind } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { Role } from "../../../core/components/component.ts";
import type { DecodedJoinToken } from "../../../core/ledger/join-token.ts";
import type { PeerClient } from "../../../core/peers/client.ts";
import { findClosedPorts, listHosts, listPorts, neededPorts, programs } from "../../../core/peers/needed-ports.ts";

/** The mesh takes seconds to notice that a control plane was switched off, which looks like a firewall until then. */
const lookAgain = { times: 3, afterMs: 5_000 };

const remedy = "Open them in the firewalls of these machines, then join again with the same token.";
const ownAddresses =
  "Control planes have to reach each other at their own addresses; public ones serve only workers and users.";

/**
 * Finds all ports that a firewall closes between this node and the cluster, in both directions, before anything is written.
 * @param refuse throws when the node cannot join for another reason
 * @returns notes about closed ports without which the node can join nevertheless
 */
export async function checkPorts(
  link: Pick<PeerClient, "ask">,
  request: ReserveRequest,
  signal: AbortSignal,
  refuse: (answer: CheckPortsResponse) => void = () => {},
  looks = lookAgain.times,
): Promise<readonly string[]> {
  const answer = await link.ask("checkPorts", { join: request }, signal).catch((error: unknown) => {
    // A control plane of an earlier version.
    if (isKind(error, "not-found")) return undefined;
    throw error;
  });
  if (answer === undefined) return [];
  refuse(answer);
  const theirs = await findClosedPorts(answer.needed, signal);
  // A control plane closes the mesh's port while it is the only member, so a second look decides.
  const isFirst = looks === lookAgain.times && theirs.some(({ program }) => program === programs.mesh);
  if (isFirst || (looks > 0 && hasSilentNode(theirs, answer))) {
    await sleep(lookAgain.afterMs, signal);
    return checkPorts(link, request, signal, refuse, looks - 1);
  }
  if (isUnreachable(request, answer)) {
    const why = `it connects from ${answer.source}, and ${answer.from} cannot connect to its address ${request.addresses[0]}`;
    throw new AppError("conflict", `cannot join: this node is behind NAT: ${why}`, {
      remedy: "Join again with --behind-nat and the same token.",
    });
  }
  const text = describeClosed(theirs, answer);
  if (text === "") return [];
  if (!preventsJoin(request.role, theirs, answer)) return [`a firewall closes TCP ports: ${text}`];
  throw new AppError("conflict", `cannot join: a firewall closes TCP ports that the cluster needs: ${text}`, {
    remedy: request.role !== "worker" && hasSilentNode(theirs, answer) ? `${remedy} ${ownAddresses}` : remedy,
  });
}

/** True for a worker whose address is translated, and that the control plane reaches on neither of its ports. */
function isUnreachable(request: ReserveRequest, { source, closed }: CheckPortsResponse): boolean {
  const isTranslated = source !== undefined && !request.addresses.includes(source);
  const isClosed = (name: string): boolean => closed.some(({ program }) => program === name);
  return request.role === "worker" && isTranslated && isClosed(programs.mesh) && isClosed(programs.kubelet);
}

/** True when all ports of another control plane are closed. */
function hasSilentNode(theirs: readonly NeededPort[], { needed }: CheckPortsResponse): boolean {
  const open = new Set(needed.filter((port) => !theirs.includes(port)).map(({ node }) => node));
  return theirs.some(({ node }) => !open.has(node));
}

/** A worker needs one control plane, and etcd needs all. kubelet's port and one direction of the mesh are not essential. */
function preventsJoin(role: Role, theirs: readonly NeededPort[], { closed, needed }: CheckPortsResponse): boolean {
  const blocking = theirs.filter(({ program }) => program !== programs.kubelet);
  if (role === "control-plane") return blocking.length > 0 || closed.some(({ program }) => program === programs.etcd);
  const open = needed.filter(({ node }) => !blocking.some((port) => port.node === node));
  return needed.length > 0 && open.length === 0;
}

function describeClosed(theirs: readonly NeededPort[], { from, closed }: CheckPortsResponse): string {
  const groups = [...Map.groupBy(theirs, (port) => `${port.node} (${listHosts(port)})`)].map(
    ([node, ports]) => `on ${node} for this node ${listPorts(ports)}`,
  );
  return [...groups, ...(closed.length === 0 ? [] : [`on this node for ${from} ${listPorts(closed)}`])].join("; ");
}

/**
 * Names the ports that are closed beside k8sd's own. Without an answer of the cluster, they are those of the default
 * configuration.
 */
export async function explainUnreachable(
  error: unknown,
  { addresses, fallbacks, role }: DecodedJoinToken,
  request: ReserveRequest,
  signal: AbortSignal,
): Promise<unknown> {
  if (!(error instanceof AppError) || error.details.unreachable !== true) return error;
  const cluster = { config: { apiserver: {}, datastore: {} }, kubernetes: true };
  const target = (k8sdAddress: string, as: Role) => {
    const address = splitHostPort(k8sdAddress)?.host ?? "";
    return { name: address, role: as, addresses: [address], k8sdAddress };
  };
  const needed = (fallbacks ?? addresses).flatMap((address) =>
    neededPorts(role, target(address, "control-plane"), cluster),
  );
  const closed = await findClosedPorts(needed, signal);
  const own = neededPorts("control-plane", target(request["k8sd-address"], role), cluster);
  const advice = closed.some(({ program }) => program === programs.api)
    ? `Check the network and the firewalls: this node needs the TCP ports ${listPorts(closed)} of these machines, and they need ${listPorts(own)} of this node.`
    : error.remedy;
  // Also after a refusal, because another machine in this node's network may have the same private address.
  const elsewhere =
    fallbacks === undefined && role === "worker"
      ? " If they are in another network, run 'k8s set-address --public-address ADDRESS' on a control plane and create a new token."
      : "";
  return new AppError(error.kind, error.message, { cause: error.cause, remedy: `${advice}${elsewhere}` });
}

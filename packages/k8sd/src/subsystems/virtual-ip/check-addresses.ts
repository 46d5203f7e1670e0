import type { CheckApiAddressesRequest } from "@k8sd/api-types";
import { AppError, isKind } from "@k8sd/lib/app-error.ts";
import { apiAddressesOf, virtualIpOf } from "../../core/config/api-addresses.ts";
import type { ClusterConfig } from "../../core/config/types.ts";
import type { Core } from "../../core/core.ts";
import type { Conflict } from "../../core/host/host.ts";
import type { LocalNode } from "../../core/node/record.ts";
import { askControlPlanes } from "./control-planes.ts";
import { findMissingName, findMissingProgram, findObstacle, findOtherOwner, type Machine } from "./find-obstacle.ts";
import { type Obstacle, placeAddress } from "./place-address.ts";

export type CheckDeps = Pick<Core, "host" | "self" | "members" | "copies">;

const tooOld: Obstacle = { reason: "its k8sd is too old", remedy: "Upgrade all control planes first." };

/** Checks whether this control plane can serve new addresses of the API. */
export async function checkOwnNode(
  { names, "virtual-ip": virtualIp }: CheckApiAddressesRequest,
  { host, self }: Pick<CheckDeps, "host" | "self">,
  signal: AbortSignal,
): Promise<Obstacle | undefined> {
  const { spec } = self();
  const obstacle = virtualIp === undefined ? undefined : await findObstacle(virtualIp, spec, host, signal);
  return obstacle ?? findMissingName(names, spec);
}

/** Throws unless the control planes can serve the addresses that a change adds. One that is down reports its obstacle later. */
export async function refuseUnusableAddresses(
  { before, after }: { readonly before: ClusterConfig; readonly after: ClusterConfig },
  deps: CheckDeps,
  signal: AbortSignal,
): Promise<void> {
  const virtualIp = virtualIpOf(after) === virtualIpOf(before) ? undefined : virtualIpOf(after);
  const names = apiAddressesOf(after).filter((name) => name === virtualIp || !apiAddressesOf(before).includes(name));
  if (names.length === 0) return;
  const field = virtualIp === undefined ? "api.address" : "api.virtual-ip";
  const refuse = (node: string, obstacle: Obstacle | undefined): void => {
    if (obstacle === undefined) return;
    throw new AppError("invalid", `cannot use ${field} on ${node}: ${obstacle.reason}`, {
      field,
      remedy: obstacle.remedy,
    });
  };
  const { spec } = deps.self();
  // A member that is switched off does not answer for its address.
  const owner = deps
    .members()
    .find(({ addresses, publicAddress }) => virtualIp && [...addresses, publicAddress].includes(virtualIp));
  if (owner)
    refuse(spec.name, { reason: `${virtualIp} belongs to ${owner.name}`, remedy: "Choose an unused address." });
  const request = { names, ...(virtualIp !== undefined && { "virtual-ip": virtualIp }) };
  refuse(spec.name, await checkOwnNode(request, deps, signal));
  for (const { name, answer, error } of await askControlPlanes(deps, "checkApiAddresses", request, signal)) {
    refuse(name, isKind(error, "not-found") ? tooOld : answer?.obstacle);
  }
  if (virtualIp !== undefined) refuse(spec.name, await findUse(virtualIp, spec, deps.host, signal));
}

/** Finds reasons against the virtual IP of a bootstrap file. Nodes that come later work without it, and say so in their status. */
export async function virtualIpConflicts(
  { spec, via, epoch = 1 }: LocalNode,
  host: Machine,
  signal: AbortSignal,
): Promise<readonly Conflict[]> {
  if (spec.virtualIp === undefined || via !== undefined || epoch > 1) return [];
  const obstacle = (await findMissingProgram(host, signal)) ?? (await findUse(spec.virtualIp, spec, host, signal));
  if (obstacle === undefined) return [];
  const message = `this machine cannot hold the virtual IP: ${obstacle.reason}`;
  return [{ field: "api.virtual-ip", message, remedy: obstacle.remedy }];
}

async function findUse(
  address: string,
  { addresses, securePort: port }: LocalNode["spec"],
  host: Machine,
  signal: AbortSignal,
): Promise<Obstacle | undefined> {
  const place = placeAddress(address, addresses, host.interfaces());
  return "reason" in place ? place : findOtherOwner(place, { peers: [], port }, host, signal);
}

import { untilAborted } from "@k8sd/lib/wait.ts";
import { keepalivedService, removeKeepalived, virtualIpService } from "../../core/components/keepalived.ts";
import type { Core } from "../../core/core.ts";
import { placementLine, readPlacement } from "../../core/host/virtual-ip.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { otherControlPlanes } from "./control-planes.ts";
import { findMissingProgram, findOtherOwner } from "./find-obstacle.ts";
import { type Obstacle, placeAddress } from "./place-address.ts";

/** Unmet while this node cannot take the virtual IP. */
export const standbyCondition = "VirtualIpStandby";

/** Changes of the members wake the controller earlier. */
const periodMs = 10_000;

/** Keeps keepalived running on this control plane while the cluster has a virtual IP, with the other control planes as its peers. */
export function runKeepalived(deps: Pick<Core, "host" | "self" | "members" | "notices" | "log">): Controller {
  const { host, notices, log } = deps;
  const { services } = host;
  /** The configuration that keepalived has read. Unknown after a start of k8sd. */
  let loaded: string | undefined;

  async function run(address: string, signal: AbortSignal): Promise<Obstacle | undefined> {
    const { spec, clusterId } = deps.self();
    const place = placeAddress(address, spec.addresses, host.interfaces());
    const known = readPlacement(host.paths);
    const isSetUp = known !== undefined && !("reason" in place) && placementLine(known) === placementLine(place);
    if (!isSetUp) await removeKeepalived(host, signal);
    if ("reason" in place) return place;
    const others = (): readonly string[] => otherControlPlanes(deps).flatMap(({ addresses }) => addresses);
    if (!isSetUp) {
      // A copy of the cluster that was restored beside the original must not take its address.
      const obstacle =
        (await findMissingProgram(host, signal)) ??
        (await findOtherOwner(place, { peers: others(), port: spec.securePort }, host, signal));
      if (obstacle !== undefined) return obstacle;
    }
    const peers = others().filter(place.isInNetwork).toSorted();
    const service = keepalivedService(spec, { ...place, clusterId, peers });
    const content = service.files[0]?.content;
    await services.apply(service, signal);
    const { state, pid, reason } = await services.status(virtualIpService, signal);
    if (state !== "running" && state !== "starting") await services.start(virtualIpService, signal);
    // Unlike a restart, a reload keeps the address and its connections.
    else if (content !== loaded && pid !== undefined) process.kill(pid, "SIGHUP");
    if (content !== loaded) log.info({ address, peers }, "Configured keepalived");
    loaded = content;
    if (state === "running" || reason === undefined || !isSetUp) return undefined;
    return { reason: `keepalived does not run: ${reason}`, remedy: `Look at the log of ${virtualIpService}.` };
  }

  return {
    name: "run-keepalived",
    reconcile: async (signal) => {
      const { nodeId, spec } = deps.self();
      const isActive = deps.members().some(({ id, state }) => id === nodeId && state === "active");
      if (spec.virtualIp === undefined || !isActive) {
        await removeKeepalived(host, signal);
        notices.set(standbyCondition, undefined);
        // A new virtual IP starts the member's controllers again.
        if (spec.virtualIp === undefined) await untilAborted(signal);
        return periodMs;
      }
      const obstacle = await run(spec.virtualIp, signal);
      const message = `${spec.name} cannot hold the virtual IP: ${obstacle?.reason}. ${obstacle?.remedy}`;
      notices.set(standbyCondition, obstacle && { reason: "CannotHold", message, harmless: true });
      return periodMs;
    },
  };
}

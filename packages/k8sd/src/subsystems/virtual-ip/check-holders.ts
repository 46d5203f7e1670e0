import type { VirtualIpState } from "@k8sd/api-types";
import type { Core } from "../../core/core.ts";
import { readInterfaces } from "../../core/host/interfaces.ts";
import type { Notice } from "../../core/node/notices.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { type Answer, askControlPlanes } from "./control-planes.ts";
import { standbyCondition } from "./run-keepalived.ts";

export const heldCondition = "VirtualIpHeld";

const periodMs = 15_000;

export function ownState({ self, notices }: Pick<Core, "self" | "notices">): VirtualIpState {
  const { virtualIp } = self().spec;
  // The host's own list leaves the virtual IP out.
  const holds = readInterfaces().some(({ addresses }) => addresses.some(({ address }) => address === virtualIp));
  const problem = notices.all().find(({ name }) => name === standbyCondition)?.message;
  return { holds, ...(problem !== undefined && { problem }) };
}

/** @param all this node first, which reports its own problem itself */
export function holdersNotice(address: string, all: readonly Answer<VirtualIpState>[]): Notice | undefined {
  const notice = (reason: string, message: string): Notice => ({ reason, message, harmless: true });
  const holders = all.flatMap(({ name, answer }) => (answer?.holds ? [name] : [])).toSorted();
  if (holders.length > 1) {
    const remedy = "Allow VRRP (IP protocol 112) between the control planes.";
    return notice("SeveralHolders", `${holders.join(" and ")} hold the virtual IP ${address} at once. ${remedy}`);
  }
  const problems = all.slice(1).flatMap(({ answer }) => answer?.problem ?? []);
  if (problems.length > 0) return notice("CannotHold", problems.join(" "));
  if (holders.length === 1) return undefined;
  const rule = "A control plane takes it when keepalived runs and its API server has become ready.";
  return notice("NoHolder", `no control plane that responds holds the virtual IP ${address}. ${rule}`);
}

/** Reports in the status when not exactly one control plane has the virtual IP, or another one cannot take it. */
export function checkHolders(address: string, deps: Pick<Core, "self" | "members" | "copies" | "notices">): Controller {
  let before: Notice | undefined;
  return {
    name: "check-holders",
    reconcile: async (signal) => {
      const others = await askControlPlanes(deps, "virtualIpState", undefined, signal);
      const notice = holdersNotice(address, [{ name: deps.self().name, answer: ownState(deps) }, ...others]);
      // The answers of one round may come from before and after a move.
      deps.notices.set(heldCondition, notice?.reason === before?.reason ? notice : undefined);
      before = notice;
      return periodMs;
    },
  };
}

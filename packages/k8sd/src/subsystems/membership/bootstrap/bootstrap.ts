import type { NodeStatus } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Core } from "../../../core/core.ts";
import { chooseFirewall } from "../../../core/host/firewall-backend.ts";
import { readMachineNetwork } from "../../../core/host/machine-network.ts";
import { readArgs } from "../../../core/host/services/read-args.ts";
import { deferredRun } from "../../../core/operations/deferred.ts";
import type { OperationRun } from "../../../core/operations/runner.ts";
import { routeProtocol } from "../../network/routing/route-protocol.ts";
import { planBootstrap } from "./plan.ts";
import type { BootstrapOrder } from "./prepare.ts";
import { prepareBootstrap } from "./prepare.ts";

export type BootstrapStarterDeps = Pick<
  Core,
  "host" | "identity" | "kubernetes" | "machine" | "nodeKey" | "now" | "runner"
>;

/** Starts a bootstrap. Throws kind "already-initialised" on a member of a cluster. */
export type Bootstrap = (order: BootstrapOrder, options: { readonly requestId: string }) => OperationRun<NodeStatus>;

/** Upper limit of a caller's timeout. */
const maxBootstrapMs = 3_600_000;
const readNetworkMs = 10_000;
const chooseFirewallMs = 60_000;

export function createBootstrap(deps: BootstrapStarterDeps): Bootstrap {
  const { host, runner } = deps;

  async function begin(order: BootstrapOrder, requestId: string): Promise<OperationRun> {
    const [network, firewall] = await Promise.all([
      readMachineNetwork(host, routeProtocol, AbortSignal.timeout(readNetworkMs)),
      chooseFirewall(deps, AbortSignal.timeout(chooseFirewallMs)),
    ]);
    const { input, secret, notes } = prepareBootstrap(order, {
      host,
      network,
      firewall,
      apiServerArgs: Object.fromEntries(await readArgs(host.paths, "kube-apiserver")),
      machine: deps.machine,
      kubernetes: deps.kubernetes,
      nodeId: deps.nodeKey.id,
      now: deps.now(),
    });
    const timeoutMs = order.timeoutMs === 0 ? maxBootstrapMs : order.timeoutMs;
    return runner.start(planBootstrap(input, requestId, notes), {
      secret: { pki: secret },
      timeoutMs: Math.min(timeoutMs, maxBootstrapMs),
    });
  }

  return (order, { requestId }) => {
    const known = runner.find(requestId);
    if (known !== undefined) return known as OperationRun<NodeStatus>;
    if (deps.identity.read() !== undefined)
      throw new AppError("already-initialised", "cluster is already bootstrapped");
    return deferredRun<NodeStatus>(requestId, begin(order, requestId));
  };
}

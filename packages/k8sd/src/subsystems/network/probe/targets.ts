import { isIpv6, isLoopback } from "@k8sd/lib/ip.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import { defaultPorts } from "../../../core/config/defaults.ts";
import { firstServiceAddress } from "../../../core/config/pod-ranges.ts";
import type { Hook } from "../firewall/firewall-drops.ts";
import type { Answer, Question } from "./ask-network.ts";
import type { Unreached } from "./explain.ts";
import type { PodNameServers } from "./name-servers.ts";
import type { OtherProbe } from "./other-nodes.ts";

/** What Pods of this node must reach. */
export interface Target extends Question, Unreached {
  /**
   * True for a port on which nothing listens: a refusal proves that packets go both ways, and silence is a fault of the
   * Pods' network even when the machine itself gets no answer.
   */
  readonly isProbe?: true;
  /** True for the address of a Service, which works only with the rules of kube-proxy. */
  readonly isService?: true;
}

const closedPort = 9;

/** Targets that do not depend on other nodes. */
export function targetsHere(
  { addresses, network }: NodeSpec,
  peer: readonly string[],
  { cluster, machine }: PodNameServers,
): readonly Target[] {
  const hasPods = (address: string): boolean => network.nodePodCidrs.some((cidr) => isIpv6(cidr) === isIpv6(address));
  const hooksTo = (address: string): readonly Hook[] => (addresses.includes(address) ? ["INPUT"] : ["FORWARD"]);
  const nameServers = [cluster ?? [], machine.filter((address) => !isLoopback(address))].flat();
  return [
    ...addresses
      .filter(hasPods)
      .map(
        (address): Target =>
          tcp(address, defaultPorts.kubelet, { what: "kubelet of this node", hooks: ["INPUT"], optional: true }),
      ),
    // The API server is on this node or on another one.
    ...network.serviceCidrs.slice(0, 1).map((cidr) => ({
      ...tcp(firstServiceAddress(cidr), 443, { what: "the API server", hooks: ["INPUT", "FORWARD"] }),
      isService: true as const,
    })),
    ...peer.map((address) => probe(address, { what: "each other" })),
    ...nameServers.filter(hasPods).map(
      (address): Target => ({
        protocol: "dns",
        address,
        port: 53,
        what: `the name server ${address}`,
        hooks: hooksTo(address),
        // A NetworkPolicy may let Pods reach the cluster's DNS, but not this test, which is no Pod.
        ...(address === cluster ? { optional: true } : {}),
      }),
    ),
  ];
}

export function targetsOn(others: readonly OtherProbe[]): readonly Target[] {
  return others.flatMap(({ node, addresses }) =>
    addresses.map((address) => probe(address, { what: `Pods of ${node}`, node })),
  );
}

export function isReached({ isProbe }: Target, answer: Answer | undefined): boolean {
  return answer === "open" || (answer === "refused" && isProbe === true);
}

function tcp(address: string, port: number, of: Pick<Target, "what" | "hooks" | "optional">): Target {
  return { protocol: "tcp", address, port, ...of };
}

function probe(address: string, of: Pick<Target, "what" | "node">): Target {
  return { protocol: "tcp", address, port: closedPort, hooks: ["FORWARD"], isProbe: true, ...of };
}

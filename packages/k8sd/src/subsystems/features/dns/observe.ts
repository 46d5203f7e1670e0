import { Resolver } from "node:dns/promises";
import { errorCode } from "@k8sd/lib/app-error.ts";
import { parseIp } from "@k8sd/lib/ip.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import type { FeatureFacts, Observation } from "../common/feature.ts";
import { rolloutProblem } from "../common/rollout.ts";
import { clusterDomain, coredns } from "./objects.ts";

const answerMs = 2_000;

/** Asks CoreDNS for a name from this node, at the address that Pods use. */
export async function observeDns(
  { config }: Pick<FeatureFacts, "config">,
  kube: KubeClient,
  signal: AbortSignal,
): Promise<Observation> {
  const address = config.kubelet["cluster-dns"] ?? "";
  const problem = await queryProblem(address, `kubernetes.default.svc.${clusterDomain(config)}`);
  if (problem === undefined) return { working: true, message: `enabled at ${address}` };
  return { working: false, reason: (await rolloutProblem(kube, coredns, signal)) ?? problem };
}

/** @returns undefined when the server knows the name */
async function queryProblem(server: string, name: string): Promise<string | undefined> {
  const resolver = new Resolver({ timeout: answerMs, tries: 1 });
  resolver.setServers([server]);
  try {
    await (parseIp(server)?.family === 6 ? resolver.resolve6(name) : resolver.resolve4(name));
    return undefined;
  } catch (error) {
    return `${server} does not resolve ${name} (${errorCode(error)})`;
  }
}

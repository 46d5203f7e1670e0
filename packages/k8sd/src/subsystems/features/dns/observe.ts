import { Resolver } from "node:dns/promises";
import { errorCode } from "@k8sd/lib/app-error.ts";
import { parseIp } from "@k8sd/lib/ip.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { networkPolicies } from "../../../core/kube/resources.ts";
import type { FeatureFacts, Observation } from "../common/feature.ts";
import { listAll } from "../common/list-all.ts";
import { rolloutProblem } from "../common/rollout.ts";
import { clusterDomain, coredns } from "./objects.ts";
import { policyNotes } from "./policy-notes.ts";

const answerMs = 2_000;

/** Asks CoreDNS for a name from this node, at the address that Pods use. */
export async function observeDns(
  { config }: Pick<FeatureFacts, "config">,
  kube: KubeClient,
  signal: AbortSignal,
): Promise<Observation> {
  const address = config.kubelet["cluster-dns"] ?? "";
  const problem = await queryProblem(address, `kubernetes.default.svc.${clusterDomain(config)}`);
  if (problem === undefined) {
    const notes = policyNotes(config, await listAll(networkPolicies, kube, signal));
    return { working: true, message: `enabled at ${address}`, notes };
  }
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

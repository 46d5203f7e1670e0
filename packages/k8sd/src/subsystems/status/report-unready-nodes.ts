import { excerpt } from "@k8sd/lib/excerpt.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { isStopped, nodeReadiness } from "../../core/kube/node-readiness.ts";
import { apiServices, events, type Node, nodes, type Pod, pods } from "../../core/kube/resources.ts";
import type { Notice, Notices } from "../../core/node/notices.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { conditionsAnnotation } from "./publish-node-state.ts";

export interface ClusterCheckDeps {
  /** Name of this node, whose own conditions tell of it. */
  readonly name: string;
  readonly notices: Pick<Notices, "set">;
  readonly kube: () => Promise<KubeClient>;
}

/** A fault has to be there twice, so that nodes, Pods and servers have this time to start. */
const periodMs = 20_000;
/** How many of many equal faults a message describes. */
const described = 3;

/** On control planes: tells of other nodes, Pods and API extensions that do not work. */
export function reportUnreadyNodes({ name: own, notices, kube }: ClusterCheckDeps): Controller {
  let before: ReadonlySet<string> = new Set();

  return {
    name: "report-unready-nodes",
    reconcile: async (signal) => {
      const client = await kube();
      const [allNodes, services, waiting] = await Promise.all([
        client.list(nodes, { signal }),
        client.list(apiServices, { signal }),
        client.list(pods, { signal, fieldSelector: "status.phase=Pending,spec.nodeName!=" }),
      ]);
      const now = new Set<string>();
      const isOld = (kind: string, name: string): boolean => {
        now.add(`${kind} ${name}`);
        return before.has(`${kind} ${name}`);
      };
      const unready = allNodes.items.flatMap((node) => {
        const name = node.metadata?.name ?? "";
        const problem = name === own ? undefined : problemOf(name, node);
        return problem !== undefined && isOld("node", name) ? [problem] : [];
      });
      const missing = services.items.flatMap(({ metadata: { name = "" } = {}, status }) => {
        const available = status?.conditions?.find(({ type }) => type === "Available");
        return available?.status === "False" && isOld("service", name) ? [{ name, why: available.message ?? "" }] : [];
      });
      const stuck = waiting.items.filter((pod) => hasNoSandbox(pod) && isOld("pod", pod.metadata?.uid ?? ""));
      const reasons = await Promise.all(stuck.slice(0, described).map((pod) => sandboxProblem(pod, client, signal)));
      before = now;
      notices.set("NodesReady", note("NotReady", unready));
      notices.set("NodesHaveRoom", note("Pressure", allNodes.items.flatMap(pressuresOf)));
      notices.set("PodsStart", note("NoSandbox", reasons.flat()));
      notices.set("APIServicesAvailable", note("NoServer", missing.map(apiServiceProblem)));
      return periodMs;
    },
  };
}

function note(reason: string, problems: readonly string[]): Notice | undefined {
  if (problems.length === 0) return undefined;
  const more = problems.length - described;
  const rest = more > 0 ? `; and ${more} more` : "";
  return { reason, message: `${problems.slice(0, described).join("; ")}${rest}`, harmless: true };
}

function problemOf(name: string, node: Node): string | undefined {
  if (isStopped(node)) return `node ${name} is stopped. To start it, run 'k8s start' there`;
  const { ok, message } = nodeReadiness(name, node);
  if (!ok) return message;
  const unmet = node.metadata?.annotations?.[conditionsAnnotation];
  return unmet === undefined ? undefined : `on ${name}: ${excerpt(unmet)}`;
}

const pressures: ReadonlyMap<string, string> = new Map([
  ["DiskPressure", "disk space. Free some; 'df -h /var/lib/kubelet /var/lib/containerd' shows the disks"],
  ["MemoryPressure", "memory. Add some, or move Pods; 'k8s kubectl top pod -A' shows their use"],
  ["PIDPressure", "process IDs. End processes, or raise kernel.pid_max"],
]);

function pressuresOf({ metadata, status }: Node): readonly string[] {
  return (status?.conditions ?? [])
    .filter(({ type, status }) => status === "True" && pressures.has(type))
    .map(({ type }) => `${metadata?.name} evicts Pods and starts no new ones, because it lacks ${pressures.get(type)}`);
}

function apiServiceProblem({ name, why }: { readonly name: string; readonly why: string }): string {
  return `deleted namespaces stay until ${name} has its server again (${excerpt(why)}). If it will not come back, run 'k8s kubectl delete apiservice ${name}'`;
}

/** Also true while volumes are mounted, so that only an event proves a problem. */
function hasNoSandbox({ metadata, status }: Pod): boolean {
  const condition = status?.conditions?.find(({ type }) => type === "PodReadyToStartContainers");
  return condition?.status === "False" && metadata?.deletionTimestamp === undefined;
}

/** Only a note, because a Pod's own settings can cause it. PodNetworkReady reports a node on which no Pod gets a network. */
async function sandboxProblem(pod: Pod, kube: KubeClient, signal: AbortSignal): Promise<readonly string[]> {
  const { name = "", namespace = "", uid = "" } = pod.metadata ?? {};
  const fieldSelector = `reason=FailedCreatePodSandBox,involvedObject.uid=${uid}`;
  const { items } = await kube.list(events, { signal, namespace, fieldSelector });
  const message = items.at(-1)?.message;
  if (message === undefined) return [];
  // The runtime's own words come after the sandbox's ID.
  const why = message.replace(/^.*sandbox "[0-9a-f]+": /s, "");
  const node = pod.spec?.nodeName ?? "its node";
  return [`Pod ${namespace}/${name} does not start on ${node}: ${excerpt(why)}`];
}

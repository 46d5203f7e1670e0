import { webImage } from "../../../packaging/upstream/images/names.ts";
import { k8s, kubectl } from "../../expect-node.ts";
import type { Host } from "../../hosts/types.ts";

export interface Workload {
  readonly kind: "Deployment" | "StatefulSet";
  readonly name: string;
  /** Its Pod runs there when it can. */
  readonly prefers: string;
  /** The label `service` of its Pod. Default: its name. */
  readonly service?: string;
  readonly podSpec?: object;
}

/** Starts web servers with one replica and a Service each, and waits until they are ready. */
export async function startWorkloads(via: Host, workloads: readonly Workload[]): Promise<void> {
  const items = workloads.flatMap(({ kind, name, prefers, service = name, podSpec }) => {
    const preference = { matchFields: [{ key: "metadata.name", operator: "In", values: [prefers] }] };
    const spec = {
      // The variable is for `runsOn`.
      containers: [
        { name, image: webImage, imagePullPolicy: "IfNotPresent", env: [{ name: "WORKLOAD", value: name }] },
      ],
      affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] } },
      terminationGracePeriodSeconds: 1,
      ...podSpec,
    };
    const template = { metadata: { labels: { app: name, service } }, spec };
    return [
      { apiVersion: "apps/v1", kind, metadata: { name }, spec: { selector: { matchLabels: { app: name } }, template } },
      {
        apiVersion: "v1",
        kind: "Service",
        metadata: { name: service },
        spec: { selector: { service }, ports: [{ port: 80 }] },
      },
    ];
  });
  const stdin = JSON.stringify({ apiVersion: "v1", kind: "List", items });
  const { exitCode, stderr } = await k8s(via, ["kubectl", "apply", "--server-side", "-f", "-"], { stdin });
  if (exitCode !== 0) throw new Error(stderr);
  for (const { kind, name } of workloads) await kubectl(via, "rollout", "status", `${kind}/${name}`, "--timeout=240s");
}

interface ListedPod {
  readonly metadata: { readonly labels: { readonly app: string }; readonly deletionTimestamp?: string };
  readonly spec: { readonly nodeName?: string };
  readonly status: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
}

/** Describes the Pods that are not being deleted, such as `web: ready on w1`. */
export async function placesOf(via: Host): Promise<Readonly<Record<string, string>>> {
  const { items } = JSON.parse(await kubectl(via, "get", "pods", "-o", "json")) as { items: readonly ListedPod[] };
  return Object.fromEntries(
    items.flatMap(({ metadata, spec, status }) => {
      const isReady = status.conditions?.some((each) => each.type === "Ready" && each.status === "True");
      return metadata.deletionTimestamp
        ? []
        : [[metadata.labels.app, `${isReady ? "ready" : "unready"} on ${spec.nodeName}`]];
    }),
  );
}

/** True when a process of the workload runs on this machine, whatever Kubernetes says. */
export async function runsOn(host: Pick<Host, "tryRun">, name: string): Promise<boolean> {
  const { stdout } = await host.tryRun(["sh", "-c", `grep -lsxz WORKLOAD=${name} /proc/[0-9]*/environ`]);
  return stdout !== "";
}

/** "true" while the node promises to stop its Pods without the cluster. */
export const promiseOf = (via: Host, node: string): Promise<string> =>
  kubectl(via, "get", "node", node, "-o", "jsonpath={.metadata.annotations.k8sd\\.io/watchdog}");

/** The reasons of k8sd's Events about a node. */
export async function eventsOf(via: Host, node: string): Promise<readonly string[]> {
  const selector = `--field-selector=source=k8sd,involvedObject.name=${node}`;
  return (await kubectl(via, "get", "events", selector, "-o", "jsonpath={.items[*].reason}"))
    .split(" ")
    .filter(Boolean);
}

import { errorText } from "@k8sd/lib/app-error.ts";
import { webImage } from "../../packaging/upstream/images/names.ts";
import type { Api } from "./api.ts";
import type { Cluster } from "./cluster.ts";

/**
 * Deploys a new web server on a node and fetches its page through a NodePort of that node.
 * @param via the control plane whose API it uses
 * @returns why that failed; undefined when it worked
 */
export type Canary = (node: string, via: string) => Promise<string | undefined>;

const replicaSets = "/apis/apps/v1/namespaces/default/replicasets";
const firstPort = 30_080;
const deployMs = 30_000;

export async function createCanary({ hosts, network, addresses }: Cluster, api: Api): Promise<Canary> {
  const names = hosts.map(({ name }) => name);
  const portOf = (node: string): number => firstPort + names.indexOf(node);
  for (const node of names) {
    const spec = { type: "NodePort", selector: { canary: node }, ports: [{ port: 80, nodePort: portOf(node) }] };
    await api("n1", "POST", "/api/v1/namespaces/default/services", { metadata: { name: `canary-${node}` }, spec });
  }
  let count = 0;

  async function fetchPage(node: string, name: string): Promise<void> {
    const url = `http://${addresses.get(node)}:${portOf(node)}/cgi-bin/hostname`;
    for (const end = performance.now() + deployMs; ; ) {
      const page = await network.run("curl", "-sS", "--max-time", "2", url).then(({ stdout }) => stdout, errorText);
      if (page.startsWith(`${name}-`)) return;
      if (performance.now() > end) throw new Error(`${name} served no page within ${deployMs / 1000} s: ${page}`);
      await new Promise((resolve) => setTimeout(resolve, 500));
    }
  }

  return async (node, via) => {
    const name = `canary-${node}-${count++}`;
    try {
      await api(via, "DELETE", `${replicaSets}?labelSelector=canary=${node}`);
      await api(via, "POST", replicaSets, replicaSet(name, node));
      await fetchPage(node, name);
      return undefined;
    } catch (error) {
      return errorText(error);
    }
  };
}

/** Needs the controller manager and the scheduler. */
function replicaSet(name: string, node: string): object {
  const labels = { canary: node, version: name };
  const spec = {
    nodeSelector: { "kubernetes.io/hostname": node },
    terminationGracePeriodSeconds: 1,
    containers: [{ name: "web", image: webImage, imagePullPolicy: "IfNotPresent" }],
  };
  return {
    metadata: { name, labels },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
}

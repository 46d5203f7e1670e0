import { stringify } from "yaml";
import { webImage } from "../../packaging/upstream/images/names.ts";
import { kubectl } from "../expect-node.ts";
import type { Host } from "../hosts/types.ts";
import { until } from "../hosts/until.ts";

const name = "page";
const hostName = "page.test";

const backend = { service: { name, port: { number: 80 } } };
const manifest = [
  {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name },
    spec: {
      replicas: 1,
      selector: { matchLabels: { app: name } },
      template: {
        metadata: { labels: { app: name } },
        spec: {
          // The Pod must run on the only node, which may have taints.
          tolerations: [{ operator: "Exists" }],
          containers: [
            { name: "web", image: webImage, imagePullPolicy: "IfNotPresent", ports: [{ containerPort: 80 }] },
          ],
        },
      },
    },
  },
  {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name },
    spec: { selector: { app: name }, ports: [{ port: 80, targetPort: 80 }] },
  },
  {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name },
    spec: {
      rules: [{ host: hostName, http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }],
    },
  },
];

/** Starts a web server, and gets its page by its name through the ingress, from outside of the node. */
export async function runPageJob(host: Host): Promise<void> {
  await host.writeFile("/root/page.yaml", manifest.map((object) => stringify(object)).join("---\n"));
  await kubectl(host, "apply", "-f", "/root/page.yaml");
  const address = `${host.address}:80`;
  const curl = ["curl", "-fsS", "--noproxy", "*", "--max-time", "1", "--connect-to", `::${address}`, hostName];
  const { stdout } = await until(() => host.network.run(...curl).catch(() => undefined), {
    what: "the page",
    timeoutMs: 180_000,
    everyMs: 250,
  }).catch(async (cause: unknown) => {
    throw new Error(`${hostName} does not answer at ${address}\n${await kubectl(host, "get", "pods", "-A")}`, {
      cause,
    });
  });
  console.log(`Page fetched from http://${hostName} through the ingress at ${address}:\n${stdout.trimEnd()}`);
}

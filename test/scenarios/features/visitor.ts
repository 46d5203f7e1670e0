import { expect } from "vitest";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { k8s, kubectl } from "../../expect-node.ts";
import type { Host } from "../../hosts/types.ts";

/** A page that tells the name that was asked for, and from where the visitor came. */
const page = `#!/bin/sh
printf "Content-Type: text/plain\\r\\n\\r\\n"
visitor=\${HTTP_X_FORWARDED_FOR:-$REMOTE_ADDR}
visitor=\${visitor#"[::ffff:"}
echo "$HTTP_HOST: \${visitor%]}"
`;

/** A web server, and a Service of type LoadBalancer for it. */
export const webServer = [
  { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "pages" }, data: { visitor: page } },
  {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "web", labels: { app: "web" } },
    spec: {
      terminationGracePeriodSeconds: 1,
      containers: [
        {
          name: "web",
          image: webImage,
          imagePullPolicy: "IfNotPresent",
          volumeMounts: [{ name: "pages", mountPath: "/www/cgi-bin" }],
        },
      ],
      volumes: [{ name: "pages", configMap: { name: "pages", defaultMode: 0o755 } }],
    },
  },
  {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "web" },
    spec: { type: "LoadBalancer", externalTrafficPolicy: "Local", selector: { app: "web" }, ports: [{ port: 80 }] },
  },
];

const backend = { service: { name: "web", port: { number: 80 } } };
/** ingress.test and gateway.test lead to the web server. */
export const routes = [
  {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name: "web" },
    spec: {
      ingressClassName: "cilium",
      rules: [{ host: "ingress.test", http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }],
    },
  },
  {
    apiVersion: "gateway.networking.k8s.io/v1",
    kind: "Gateway",
    metadata: { name: "web" },
    spec: { gatewayClassName: "ck-gateway", listeners: [{ name: "http", protocol: "HTTP", port: 80 }] },
  },
  {
    apiVersion: "gateway.networking.k8s.io/v1",
    kind: "HTTPRoute",
    metadata: { name: "web" },
    spec: {
      parentRefs: [{ name: "web" }],
      hostnames: ["gateway.test"],
      rules: [{ backendRefs: [{ name: "web", port: 80 }] }],
    },
  },
];

/** Creates the objects and waits for the Pod `web`. */
export async function apply(host: Host, items: readonly object[]): Promise<void> {
  await host.writeFile("/tmp/objects.json", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await kubectl(host, "wait", "serviceaccount/default", "--for=create", "--timeout=110s");
  // For its own validation, kubectl downloads all schemas, which can take too long on a busy machine.
  await kubectl(host, "apply", "--validate=false", "-f", "/tmp/objects.json");
  await kubectl(host, "wait", "pod/web", "--for=condition=Ready", "--timeout=180s");
}

/** Expects that the visitor reads a text from the page of a host name at an address. */
export async function reads(visitor: Host, url: string, address: string, says: string): Promise<void> {
  const { hostname } = new URL(url);
  const target = /:\d+$/.test(address) ? address : `${address}:`;
  const argv = ["curl", "-sSk", "--max-time", "5", "--connect-to", `${hostname}::${target}`, `${url}/cgi-bin/visitor`];
  const visit = async (): Promise<string> => {
    const { stdout, stderr } = await visitor.tryRun(argv);
    return stdout + stderr;
  };
  await expect.poll(visit, { timeout: 120_000, interval: 3_000, message: `${url} at ${address}` }).toContain(says);
}

/** The messages of some features in the status. */
export async function featureMessages(host: Host, ...names: string[]): Promise<readonly (string | undefined)[]> {
  const { stdout } = await k8s(host, ["status", "--output-format", "json"]);
  const status = JSON.parse(stdout) as Record<string, { message?: string } | undefined>;
  return names.map((name) => status[name]?.message);
}

/** Expects that none of a feature's objects is left. */
export async function leavesNothing(host: Host, feature: string): Promise<void> {
  const kinds = [
    "namespaces,deployments,daemonsets,services,configmaps,secrets,serviceaccounts",
    "roles,rolebindings,clusterroles,clusterrolebindings,ingressclasses",
  ].join(",");
  const left = () => kubectl(host, "get", kinds, "--all-namespaces", "-l", `k8sd.io/feature=${feature}`, "-o", "name");
  await expect.poll(left, { timeout: 180_000, interval: 3_000, message: feature }).toBe("");
}

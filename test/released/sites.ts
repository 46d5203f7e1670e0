/** A test host of the released commit, or of this one. */
interface Node {
  readonly address: string;
  tryRun(argv: readonly string[]): Promise<{ readonly stdout: string }>;
}

const nginx = "nginx.ingress.kubernetes.io";
const ownClass = { ingressClassName: "cilium" };

/** The annotations and the spec of an Ingress for the host NAME.test. */
const ingresses: Readonly<Record<string, readonly [object, object]>> = {
  cilium: [{}, ownClass],
  annotated: [{ "kubernetes.io/ingress.class": "cilium" }, {}],
  tls: [{}, { ...ownClass, tls: [{ hosts: ["tls.test"] }] }],
  forced: [{ [`${nginx}/force-ssl-redirect`]: "true" }, ownClass],
  password: [{ [`${nginx}/auth-type`]: "basic", [`${nginx}/auth-secret`]: "auth" }, ownClass],
  middleware: [{ "traefik.ingress.kubernetes.io/router.middlewares": "default-gone@kubernetescrd" }, ownClass],
  classless: [{}, {}],
  nginx: [{}, { ingressClassName: "nginx" }],
  traefik: [{}, { ingressClassName: "traefik" }],
  own: [{}, { ingressClassName: "own" }],
};

const object = (apiVersion: string, kind: string, name: string, spec: object, annotations: object = {}): object => ({
  apiVersion,
  kind,
  metadata: { name, annotations },
  spec,
});

/** @public The scripts in `make` create these Ingresses of all kinds and a Gateway, which lead to the Service `web`. */
export const siteObjects: readonly object[] = [
  object("networking.k8s.io/v1", "IngressClass", "own", { controller: "traefik.io/ingress-controller" }),
  ...Object.entries(ingresses).map(([name, [annotations, spec]]) => {
    const paths = [{ path: "/", pathType: "Prefix", backend: { service: { name: "web", port: { number: 8000 } } } }];
    const rules = [{ host: `${name}.test`, http: { paths } }];
    return object("networking.k8s.io/v1", "Ingress", name, { ...spec, rules }, annotations);
  }),
  object("gateway.networking.k8s.io/v1", "Gateway", "web", {
    gatewayClassName: "ck-gateway",
    listeners: [80, 8081].map((port) => ({ name: `port-${port}`, protocol: "HTTP", port })),
  }),
  object("gateway.networking.k8s.io/v1", "HTTPRoute", "web", {
    parentRefs: [{ name: "web" }],
    hostnames: ["gateway.test"],
    rules: [{ backendRefs: [{ name: "web", port: 8000 }] }],
  }),
];

/** What the node responds to each URL, at the ingress's node ports and at the ports that Services and listeners ask for. */
export async function visitSites(node: Node): Promise<Record<string, string>> {
  const service = ["get", "service/cilium-ingress", "-n", "kube-system", "-o", "jsonpath={.spec.ports[*].nodePort}"];
  const [http, https] = (await node.tryRun(["k8s", "kubectl", ...service])).stdout.split(" ");
  const urls = [
    ...[...Object.keys(ingresses), "gateway"].flatMap((name) => [
      `http://${name}.test:${http}`,
      `https://${name}.test:${https}`,
    ]),
    ...[80, 443, 8000, 8081].map((port) => `http://gateway.test:${port}`),
  ];
  const curl = ["curl", "-sk", "--max-time", "5", "--connect-to", `::${node.address}:`, "-w", "%{http_code}"];
  const pages: Record<string, string> = {};
  for (const url of urls) pages[url] = (await node.tryRun([...curl, `${url}/cgi-bin/hostname`])).stdout;
  return pages;
}

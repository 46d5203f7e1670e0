import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import { featureLabel } from "../common/compare-object.ts";
import { certificateDirectory } from "./default-certificate.ts";
import { controllers, ingressClass, nginxProviderClass, trafficService, withheldLabel } from "./names.ts";

/** What Traefik's arguments depend on. It cannot change them while it runs. */
export interface TraefikSettings {
  readonly config: ResolvedClusterConfig;
  /** False to serve only k8sd's own class, also of IngressRoutes. */
  readonly allIngressClasses: boolean;
  readonly allGatewayClasses: boolean;
  /** Of listeners, besides 80 and 443. */
  readonly gatewayPorts: readonly number[];
  readonly hasTcpRoutes: boolean;
}

/** Traefik would attach a Gateway's listener to the entry point of its probes, so that one has an unusual port. */
export const pingPort = 65_099;

/** Seconds in which a Pod that ends still takes connections, until all nodes send them elsewhere. */
const graceSeconds = 5;

const published = `${trafficService.namespace}/${trafficService.name}`;

export const entryPointOf = (port: number): string => `gateway-${port}`;

/** Guards and redirects are IngressRoutes, and the redirect with status 308 comes from the provider for ingress-nginx. */
export function usesTraefikCrds({ ingress }: ResolvedClusterConfig): boolean {
  return ingress.enabled && (ingress.compatibility || ingress["https-redirect"]);
}

export function traefikArgs(settings: TraefikSettings): readonly string[] {
  const { ingress, gateway } = settings.config;
  const own = [
    "--global.checknewversion=false",
    "--global.sendanonymoususage=false",
    ...entryPointArgs(settings),
    "--ping=true",
    // Otherwise, a second Ingress of a host switches off its check of client certificates.
    ...(ingress.compatibility ? ["--core.stricttlsoptions=true"] : []),
    ...(ingress["default-tls-secret"] ? [`--providers.file.directory=${certificateDirectory}`] : []),
    ...(ingress.enabled ? ingressArgs(settings) : []),
    ...(usesTraefikCrds(settings.config) ? [...nginxArgs, ...crdArgs(settings)] : []),
    ...(gateway.enabled ? gatewayArgs(settings) : []),
  ];
  const extra = ingress["extra-args"];
  const nameOf = (arg: string): string | undefined => arg.toLowerCase().split("=", 1)[0];
  const kept = own.filter((arg) => !extra.some((other) => nameOf(other) === nameOf(arg)));
  // Kubernetes expands $(NAME) and $$ in arguments.
  return [...kept, ...extra.map((arg) => arg.replaceAll("$", () => "$$"))];
}

function entryPointArgs({ config: { ingress }, gatewayPorts }: TraefikSettings): readonly string[] {
  const proxies = ingress["trusted-proxies"].join();
  const proxyProtocol = proxies === "" ? "proxyProtocol.insecure=true" : `proxyProtocol.trustedIPs=${proxies}`;
  const shared = [
    `transport.lifeCycle.requestAcceptGraceTimeout=${graceSeconds}s`,
    // Includes the body of a request. Traefik's own limit ends each upload after a minute.
    "transport.respondingTimeouts.readTimeout=30m",
    ...(proxies === "" ? [] : [`forwardedHeaders.trustedIPs=${proxies}`]),
    ...(ingress["enable-proxy-protocol"] ? [proxyProtocol] : []),
  ];
  const entryPoint = (name: string, port: number, ...options: string[]): readonly string[] =>
    [`address=:${port}`, ...options].map((option) => `--entryPoints.${name}.${option}`);
  return [
    // Ingresses use only the default ones. A Gateway's listener uses the one with its port.
    ...entryPoint("web", 80, "asDefault=true", ...shared),
    ...entryPoint("websecure", 443, "asDefault=true", "http.tls=true", ...shared),
    ...gatewayPorts.flatMap((port) => entryPoint(entryPointOf(port), port, ...shared)),
    ...entryPoint("traefik", pingPort),
  ];
}

function provider(name: string, ...options: readonly (string | false)[]): readonly string[] {
  return [`--providers.${name}=true`, ...options.flatMap((option) => (option ? `--providers.${name}.${option}` : []))];
}

function ingressArgs({ config, allIngressClasses }: TraefikSettings): readonly string[] {
  return provider(
    "kubernetesingress",
    // While a Service has no ready Pod, its host responds 503. Without this, it responds 404, which search engines and caches remember.
    "allowemptyservices=true",
    // As Kubernetes defines it: the prefix /v1 does not match /v11.
    "strictprefixmatching=true",
    !allIngressClasses && `ingressclass=${ingressClass}`,
    config.ingress.compatibility && `labelselector=!${withheldLabel}`,
    `ingressendpoint.publishedservice=${published}`,
  );
}

const nginxArgs = provider(
  "kubernetesingressnginx",
  `controllerclass=${controllers.nginx}`,
  `ingressclass=${nginxProviderClass}`,
  "httpentrypoint=web",
  "httpsentrypoint=websecure",
  // With one, any user could publish addresses of the cluster.
  "disablesvcexternalname=true",
  // Otherwise, a Prefix with a regular expression or an unusual character silently removes its whole Ingress.
  "strictvalidatepathtype=false",
  `publishservice=${published}`,
);

function crdArgs({ allIngressClasses }: TraefikSettings): readonly string[] {
  return provider("kubernetescrd", "allowemptyservices=true", !allIngressClasses && `ingressclass=${ingressClass}`);
}

function gatewayArgs({ allGatewayClasses, hasTcpRoutes }: TraefikSettings): readonly string[] {
  return provider(
    "kubernetesgateway",
    !allGatewayClasses && `labelselector=${featureLabel}=gateway`,
    hasTcpRoutes && "experimentalchannel=true",
    `statusaddress.service.namespace=${trafficService.namespace}`,
    `statusaddress.service.name=${trafficService.name}`,
  );
}

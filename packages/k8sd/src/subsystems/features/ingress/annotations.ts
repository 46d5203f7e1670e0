import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import type { Ingress } from "../../../core/kube/resources.ts";

/** Traefik has two providers for Ingresses. Each reads only its own annotations. */
export type Provider = "traefik" | "nginx";

export const nginxPrefix = "nginx.ingress.kubernetes.io/";
export const traefikPrefix = "traefik.ingress.kubernetes.io/";

/** Annotations with which ingress-nginx and other controllers restrict access. The admission policy uses the same expression. */
export const accessControl =
  "^([a-z.]*ingress[.]kubernetes[.]io|haproxy[.]org|haproxy-ingress[.]github[.]io|nginx[.]org)/" +
  "((basic-)?auth-.*|.*-source-range|(allow|deny|white|black)-?list|.*snippets?|.*modsecurity.*|enable-owasp-core-rules)$";
/** With these values, an annotation asks for nothing. */
export const offValues: readonly string[] = ["", "false"];
/** cert-manager puts this annotation on the Ingress of each challenge. */
export const openToAll = { key: `${nginxPrefix}whitelist-source-range`, value: "0.0.0.0/0,::/0" } as const;

function activeAnnotations({ metadata }: Ingress): readonly string[] {
  return Object.entries(metadata?.annotations ?? {})
    .filter(([key, value]) => !offValues.includes(value) && !(key === openToAll.key && value === openToAll.value))
    .map(([key]) => key);
}

const restricts = new RegExp(accessControl);
const traefikGuards = ["router.middlewares", "router.tls.options"].map((name) => traefikPrefix + name);

/** What the provider for ingress-nginx implements in the version of Traefik that k8sd ships, besides snippets. */
const implemented: ReadonlySet<string> = new Set(
  `affinity affinity-canary-behavior allowlist-source-range app-root auth-method auth-realm auth-response-headers auth-secret
  auth-secret-type auth-signin auth-tls-pass-certificate-to-upstream auth-tls-secret auth-tls-verify-client auth-type auth-url
  backend-protocol canary canary-by-cookie canary-by-header canary-by-header-pattern canary-by-header-value canary-weight
  canary-weight-total client-body-buffer-size cors-allow-credentials cors-allow-headers cors-allow-methods cors-allow-origin
  cors-expose-headers cors-max-age custom-headers custom-http-errors default-backend enable-access-log enable-cors
  enable-global-auth force-ssl-redirect from-to-www-redirect limit-burst-multiplier limit-connections limit-rpm limit-rps
  permanent-redirect permanent-redirect-code proxy-body-size proxy-buffer-size proxy-buffering proxy-buffers-number
  proxy-connect-timeout proxy-http-version proxy-max-temp-file-size proxy-next-upstream proxy-next-upstream-timeout
  proxy-next-upstream-tries proxy-read-timeout proxy-request-buffering proxy-send-timeout proxy-ssl-name proxy-ssl-secret
  proxy-ssl-server-name proxy-ssl-verify rewrite-target server-alias service-upstream session-cookie-domain
  session-cookie-expires session-cookie-max-age session-cookie-name session-cookie-path session-cookie-samesite
  session-cookie-secure ssl-passthrough ssl-redirect temporal-redirect temporal-redirect-code upstream-hash-by upstream-vhost
  use-regex whitelist-source-range x-forwarded-prefix`.split(/\s+/),
);
const snippets: readonly string[] = ["auth-snippet", "configuration-snippet", "server-snippet"];

/** They tune an authentication that works without them. */
const tuning =
  /\/auth-(always-set-cookie|cache-.*|keepalive.*|request-redirect|signin-redirect-param|tls-(error-page|verify-depth))$/;

/** k8sd's redirect follows these for the classes of Traefik's own provider. */
const redirects: readonly string[] = ["ssl-redirect", "force-ssl-redirect"];

export interface Unread {
  /** Without these, the site would be open to clients that its owner wants to keep out. */
  readonly guards: readonly string[];
  readonly others: readonly string[];
}

/** Finds the annotations of an Ingress that its provider does not follow. */
export function unreadAnnotations(object: Ingress, provider: Provider, { ingress }: ResolvedClusterConfig): Unread {
  const hasSnippets = ingress["extra-args"].some((arg) => /\.allowsnippetannotations(=true)?$/i.test(arg));
  const isRead = (key: string): boolean => {
    if (provider === "nginx" && isPassthrough(object) && restricts.test(key)) return false;
    const name = key.startsWith(nginxPrefix) ? key.slice(nginxPrefix.length) : "";
    if (provider === "nginx") return implemented.has(name) || (hasSnippets && snippets.includes(name));
    return (
      (key.startsWith(traefikPrefix) && !restricts.test(key)) || (ingress["https-redirect"] && redirects.includes(name))
    );
  };
  const isGuard = (key: string): boolean =>
    provider === "nginx"
      ? (restricts.test(key) && !tuning.test(key)) || traefikGuards.includes(key)
      : restricts.test(key);
  const unread = activeAnnotations(object).filter((key) => !isRead(key));
  const isForProxy = (key: string): boolean => key.startsWith(nginxPrefix) || key.startsWith(traefikPrefix);
  return { guards: unread.filter(isGuard), others: unread.filter((key) => !isGuard(key) && isForProxy(key)) };
}

/** Traefik does not see the requests of such an Ingress. */
export function isPassthrough({ metadata }: Ingress): boolean {
  return metadata?.annotations?.[`${nginxPrefix}ssl-passthrough`]?.toLowerCase() === "true";
}

export function hasAccessControl(ingress: Ingress): boolean {
  return activeAnnotations(ingress).some((key) => restricts.test(key) || traefikGuards.includes(key));
}

/** Chooses the provider for an Ingress that names no class. */
export function fittingProvider({ metadata }: Ingress): Provider {
  const keys = Object.keys(metadata?.annotations ?? {});
  const needsNginx = keys.some(
    (key) => key.startsWith(nginxPrefix) && !redirects.includes(key.slice(nginxPrefix.length)),
  );
  return needsNginx && !keys.some((key) => traefikGuards.includes(key)) ? "nginx" : "traefik";
}

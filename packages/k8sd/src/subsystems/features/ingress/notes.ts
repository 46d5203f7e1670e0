import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import type { IngressClass } from "../../../core/kube/resources.ts";
import { keyOf } from "../common/list-all.ts";
import { type Note, notesAbout } from "../common/notes.ts";
import { ingressClass, isOfOtherTraefik } from "../traefik/names.ts";
import { isPassthrough, nginxPrefix, type Provider, traefikPrefix, unreadAnnotations } from "./annotations.ts";
import { type Backend, backendsOf, type Services, schemeAnnotation, wantsHttp2 } from "./backends.ts";
import type { Classes, ClassifiedIngress } from "./classes.ts";

export interface IngressFacts extends Classes {
  readonly config: ResolvedClusterConfig;
  readonly services: Services;
  readonly http2: ReadonlySet<string>;
  /** As `NAMESPACE/NAME`. */
  readonly secrets: ReadonlySet<string>;
  /** As Traefik names them: `NAMESPACE-NAME@kubernetescrd`. */
  readonly middlewares: ReadonlySet<string>;
}

/** A reason and a message. */
type Finding = readonly [string, string];

const note = notesAbout("networking.k8s.io/v1", "Ingress");
const switchOn = "Run 'k8s set ingress.compatibility=true'";

/** Explains why Ingresses are not served as they ask. Those of other controllers get no note. */
export function ingressNotes(facts: IngressFacts): readonly Note[] {
  return facts.classified.flatMap((each) => {
    const { ingress, provider } = each;
    const findings =
      provider === undefined
        ? classFindings(each, facts)
        : [
            ...annotationFindings(each, provider, facts),
            ...pathFindings(each),
            ...backendsOf(ingress, facts.services).flatMap((backend) => backendFindings(backend, each, facts)),
            ...referenceFindings(each, facts),
          ];
    // Several paths have the same backend.
    const distinct = new Map(findings.map(([reason, message]) => [message, reason]));
    return [...distinct].map(([message, reason]) => note(ingress, reason, message));
  });
}

function classFindings({ className }: ClassifiedIngress, { config, otherClasses }: IngressFacts): readonly Finding[] {
  const rename = `set spec.ingressClassName to ${ingressClass}`;
  if (className === undefined) {
    // Another controller may serve Ingresses without a class.
    if (otherClasses.some(hasOtherController)) return [];
    return [["NoClass", `is not served: it has no class. Run 'k8s set ingress.default-class=true', or ${rename}.`]];
  }
  const found = otherClasses.find(({ metadata }) => metadata?.name === className);
  if (found !== undefined && hasOtherController(found)) return [];
  const isKnown = found !== undefined || ["nginx", "public", "traefik"].includes(className);
  const remedy = isKnown && !config.ingress.compatibility ? `${switchOn}, or ${rename}` : `Install one, or ${rename}`;
  return [["UnknownClass", `is not served: no controller has the class ${className}. ${remedy}.`]];
}

function hasOtherController(found: IngressClass): boolean {
  return isOfOtherTraefik(found) || !found.spec?.controller?.startsWith("traefik.io/");
}

function annotationFindings(
  { ingress }: ClassifiedIngress,
  provider: Provider,
  { config }: IngressFacts,
): readonly Finding[] {
  const { guards, others } = unreadAnnotations(ingress, provider, config);
  const remedy = (keys: readonly string[]): string => {
    const otherPrefix = provider === "nginx" ? traefikPrefix : nginxPrefix;
    if (provider === "nginx" && isPassthrough(ingress))
      return "Remove ssl-passthrough, or restrict access in the application.";
    if (!keys.every((key) => key.startsWith(otherPrefix)))
      return "Traefik has no such function; remove the annotation.";
    const rename = `set spec.ingressClassName to ${provider === "nginx" ? ingressClass : "nginx"}`;
    return config.ingress.compatibility ? `To use it, ${rename}.` : `${switchOn}, and ${rename}.`;
  };
  const effect = config.ingress.compatibility
    ? "is not served, because its class ignores"
    : "is open to everyone: its class ignores";
  const findings: Finding[] = [];
  if (guards.length > 0) findings.push(["AccessControlIgnored", `${effect} ${guards.join(", ")}. ${remedy(guards)}`]);
  else if (others.length > 0)
    findings.push(["AnnotationIgnored", `its class ignores ${others.join(", ")}. ${remedy(others)}`]);
  return findings;
}

/** ingress-nginx redirects such a host by its annotations. */
function pathFindings({ ingress: { spec } }: ClassifiedIngress): readonly Finding[] {
  if (spec?.defaultBackend !== undefined || spec?.rules?.some(({ http }) => http !== undefined)) return [];
  return [["NoPath", "is not served: it has no path. Add the path / with any Service, also for a redirect."]];
}

function backendFindings(
  backend: Backend,
  { ingress, provider }: ClassifiedIngress,
  facts: IngressFacts,
): readonly Finding[] {
  const { name, portName, service, port } = backend;
  if (service === undefined) return [["NoBackend", `its Service ${name} does not exist.`]];
  if (service.spec?.type === "ExternalName") {
    return [
      [
        "ExternalName",
        `its Service ${name} has the type ExternalName, which is not served. Use a Service with an EndpointSlice.`,
      ],
    ];
  }
  if (port === undefined) return [["NoBackend", `its Service ${name} has no port ${portName}.`]];
  if (!wantsHttp2(backend)) return [];
  const slow = `port ${portName} of its Service ${name} gets HTTP/1.1 despite its appProtocol.`;
  if (provider === "nginx") {
    const key = `${nginxPrefix}backend-protocol`;
    return ingress.metadata?.annotations?.[key] === undefined
      ? [["NoHttp2", `${slow} Add the annotation ${key}: GRPC.`]]
      : [];
  }
  if (facts.http2.has(keyOf(service)) || service.metadata?.annotations?.[schemeAnnotation] !== undefined) return [];
  const remedy = facts.config.ingress.compatibility ? "Give the port a Service of its own" : switchOn;
  return [["NoHttp2", `${slow} ${remedy}.`]];
}

function referenceFindings({ ingress, provider }: ClassifiedIngress, facts: IngressFacts): readonly Finding[] {
  const { namespace, annotations = {} } = ingress.metadata ?? {};
  const isMissing = (secret: string): boolean =>
    !facts.secrets.has(secret.includes("/") ? secret : `${namespace}/${secret}`);
  const annotated = (...keys: string[]): string[] =>
    keys.flatMap((key) => annotations[key]?.split(",") ?? []).map((each) => each.trim());
  const certificates = (ingress.spec?.tls ?? []).flatMap(({ secretName }) => secretName || []);
  const passwords = provider === "nginx" ? annotated(`${nginxPrefix}auth-secret`, `${nginxPrefix}auth-tls-secret`) : [];
  const middlewares = provider === "traefik" ? annotated(`${traefikPrefix}router.middlewares`) : [];
  const create = facts.config.ingress.compatibility
    ? "Create it, and name it as NAMESPACE-NAME@kubernetescrd"
    : switchOn;
  return [
    // The feature cert-manager says why it has not created one.
    ...(facts.config.ingress["acme-email"] ? [] : certificates)
      .filter(isMissing)
      .map(
        (name): Finding => [
          "NoCertificate",
          `its Secret ${name} does not exist, so HTTPS uses the default certificate. Create it, or set ingress.acme-email.`,
        ],
      ),
    ...passwords
      .filter(isMissing)
      .map((name): Finding => ["NoSecret", `is not served: its Secret ${name} does not exist.`]),
    ...middlewares
      .filter((name) => !facts.middlewares.has(name) && (name.endsWith("@kubernetescrd") || !name.includes("@")))
      .map((name): Finding => ["NoMiddleware", `is not served: Traefik has no Middleware ${name}. ${create}.`]),
  ];
}

import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import type { IngressRoute } from "../../../core/kube/custom-resources.ts";
import type { Ingress, Manifest } from "../../../core/kube/resources.ts";
import { traefikRef, withheldLabel } from "../traefik/names.ts";
import { accessControl, nginxPrefix, offValues, unreadAnnotations } from "./annotations.ts";
import type { Classes, ClassifiedIngress } from "./classes.ts";
import { ingressRoute, nowhere, quoted } from "./ingress-route.ts";

const name = "ck-not-served";

/** True for an Ingress whose access control Traefik cannot enforce. */
export function isWithheld({ ingress, provider }: ClassifiedIngress, config: ResolvedClusterConfig): boolean {
  if (provider === undefined || !config.ingress.compatibility) return false;
  return unreadAnnotations(ingress, provider, config).guards.length > 0;
}

/**
 * Keeps withheld Ingresses closed. Their paths respond 403, because another Ingress of the same host may lead to the same
 * backend without a password.
 */
export function guardObjects(classes: Classes, config: ResolvedClusterConfig): readonly Manifest[] {
  if (!config.ingress.compatibility) return [];
  const rules = classes.classified
    .filter((each) => isWithheld(each, config))
    .flatMap(({ ingress }) => rulesOf(ingress));
  const routes = rules.map((rule): IngressRoute["spec"]["routes"][number] => ({ ...rule, ...nowhere(name) }));
  const denyAll: Manifest = {
    apiVersion: "traefik.io/v1alpha1",
    kind: "Middleware",
    metadata: { namespace: traefikRef.namespace, name },
    spec: { ipAllowList: { sourceRange: ["0.0.0.0/32"] } },
  };
  const route = ingressRoute(name, ["web", "websecure"], routes, classes);
  return [...labelAtAdmission(classes), ...(routes.length === 0 ? [] : [denyAll, route])];
}

/** Traefik gives this priority to a default backend. */
const lowestPriority = -(2 ** 31);

/** Traefik prefers the longer rule. So each rule is written as Traefik does, and wins against the Ingress's own by one. */
function rulesOf({ metadata, spec }: Ingress): readonly { readonly match: string; readonly priority: number }[] {
  const aliases = metadata?.annotations?.[`${nginxPrefix}server-alias`]?.split(",").map((each) => each.trim()) ?? [];
  const fallback = spec?.defaultBackend === undefined ? [] : [""];
  const rules = (spec?.rules ?? []).flatMap(({ host, http }) => {
    const hosts = (host ? [host, ...aliases] : []).map((each) => `Host(${quoted(each)})`);
    const hostRule = hosts.length > 1 ? `(${hosts.join(" || ")})` : hosts.join();
    return [...(http?.paths ?? []).flatMap(pathRules), ...fallback].map((path) =>
      [hostRule, path].filter((part) => part !== "").join(" && "),
    );
  });
  return (rules.length === 0 ? fallback : rules).map((match) =>
    match === "" ? { match: 'PathPrefix("/")', priority: lowestPriority + 1 } : { match, priority: match.length + 1 },
  );
}

/** An annotation of another Ingress can turn all paths of a host into regular expressions, so both forms are closed. */
function pathRules({ path = "", pathType }: { readonly path?: string; readonly pathType: string }): readonly string[] {
  if (path === "") return [""];
  if (pathType === "Exact") return [`Path(${quoted(path)})`];
  const stem = path.replace(/\/$/, "");
  const prefix = stem === "" ? 'PathPrefix("/")' : `(Path(${quoted(stem)}) || PathPrefix(${quoted(`${stem}/`)}))`;
  return [prefix, `PathRegexp(${quoted(`(?i)^${path}`)})`];
}

/** Traefik sees a new Ingress as early as k8sd does, so the API server adds the label itself. k8sd removes it. */
function labelAtAdmission({ providers }: Classes): readonly Manifest[] {
  const apiVersion = "admissionregistration.k8s.io/v1";
  const classNames = JSON.stringify([...providers].flatMap(([each, provider]) => (provider === "traefik" ? each : [])));
  const asksForGuard = `key.matches(${quoted(accessControl)}) && !(object.metadata.annotations[key] in ${JSON.stringify(offValues)})`;
  return [
    {
      apiVersion,
      kind: "MutatingAdmissionPolicy",
      metadata: { name },
      spec: {
        failurePolicy: "Fail",
        reinvocationPolicy: "IfNeeded",
        matchConstraints: {
          resourceRules: [
            {
              apiGroups: ["networking.k8s.io"],
              apiVersions: ["v1"],
              resources: ["ingresses"],
              operations: ["CREATE", "UPDATE"],
            },
          ],
        },
        matchConditions: [
          {
            name: "class",
            expression: `has(object.spec.ingressClassName) && object.spec.ingressClassName in ${classNames}`,
          },
          {
            name: "guard",
            expression: `has(object.metadata.annotations) && object.metadata.annotations.exists(key, ${asksForGuard})`,
          },
        ],
        mutations: [
          {
            patchType: "ApplyConfiguration",
            applyConfiguration: {
              expression: `Object{metadata: Object.metadata{labels: {"${withheldLabel}": "true"}}}`,
            },
          },
        ],
      },
    },
    { apiVersion, kind: "MutatingAdmissionPolicyBinding", metadata: { name }, spec: { policyName: name } },
  ];
}

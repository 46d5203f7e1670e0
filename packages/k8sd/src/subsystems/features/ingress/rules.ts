import type { Ingress } from "../../../core/kube/resources.ts";
import { nginxPrefix } from "./annotations.ts";
import type { ClassifiedIngress } from "./classes.ts";
import { quoted } from "./ingress-route.ts";

export interface Rule {
  readonly match: string;
  readonly priority: number;
}

/** Traefik gives this priority to a default backend, and the length of its rule to every other route. */
const lowestPriority = -(2 ** 31);

export function hostsOf({ spec }: Ingress): readonly string[] {
  return (spec?.rules ?? []).flatMap(({ host }) => host || []);
}

/** The rules that Traefik makes of an Ingress. */
export function rulesOf({ ingress, provider }: ClassifiedIngress, all: readonly ClassifiedIngress[]): readonly Rule[] {
  const { metadata, spec } = ingress;
  const isNginx = provider === "nginx";
  const aliases = (isNginx && metadata?.annotations?.[`${nginxPrefix}server-alias`]?.split(",")) || [];
  const rules = spec?.rules ?? [];
  if (rules.length === 0) return spec?.defaultBackend ? [{ match: 'PathPrefix("/")', priority: lowestPriority }] : [];
  const fallback = isNginx && spec?.defaultBackend ? [""] : [];
  return rules.flatMap(({ host, http }) => {
    const hosts = (host ? [host, ...aliases] : []).map((each) => `Host(${quoted(each.trim())})`);
    const hostRule = hosts.length > 1 ? `(${hosts.join(" || ")})` : hosts.join();
    const isRegex = isNginx && all.some((other) => other.provider === "nginx" && usesRegex(other.ingress, host));
    const paths = (http?.paths ?? []).map(({ path = "", pathType }) => pathRule(path, pathType, isRegex));
    return [...paths, ...fallback]
      .map((path) => [hostRule, path].filter((part) => part !== "").join(" && "))
      .flatMap((match) => (match === "" ? [] : { match, priority: match.length }));
  });
}

/** One such Ingress turns all paths of its host into regular expressions. */
function usesRegex({ metadata: { annotations = {} } = {}, spec }: Ingress, host: string | undefined): boolean {
  const asks =
    annotations[`${nginxPrefix}use-regex`]?.toLowerCase() === "true" || annotations[`${nginxPrefix}rewrite-target`];
  return Boolean(asks) && spec?.rules?.some((rule) => rule.host === host) === true;
}

function pathRule(path: string, pathType: string, isRegex: boolean): string {
  if (path === "") return "";
  if (pathType === "Exact") return `Path(${quoted(path)})`;
  if (isRegex) return `PathRegexp(${quoted(`(?i)^${path}`)})`;
  const stem = path.replace(/\/$/, "");
  return stem === "" ? 'PathPrefix("/")' : `(Path(${quoted(stem)}) || PathPrefix(${quoted(`${stem}/`)}))`;
}

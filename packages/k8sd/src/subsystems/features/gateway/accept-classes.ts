import { timeText } from "@k8sd/lib/time-text.ts";
import type { Patch } from "../common/patch-objects.ts";
import { type GatewayClass, gatewayClasses } from "./read-gateways.ts";

/** What Traefik reports of itself. A scenario compares the two. */
export const supportedFeatures: readonly string[] = [
  "BackendTLSPolicy",
  "GRPCRoute",
  "GRPCRouteNamedRouteRule",
  "Gateway",
  "GatewayPort8080",
  "HTTPRoute",
  "HTTPRoute303RedirectStatusCode",
  "HTTPRoute307RedirectStatusCode",
  "HTTPRoute308RedirectStatusCode",
  "HTTPRouteBackendProtocolH2C",
  "HTTPRouteBackendProtocolWebSocket",
  "HTTPRouteBackendRequestHeaderModification",
  "HTTPRouteDestinationPortMatching",
  "HTTPRouteHostRewrite",
  "HTTPRouteMethodMatching",
  "HTTPRouteNamedRouteRule",
  "HTTPRouteParentRefPort",
  "HTTPRoutePathRedirect",
  "HTTPRoutePathRewrite",
  "HTTPRoutePortRedirect",
  "HTTPRouteQueryParamMatching",
  "HTTPRouteResponseHeaderModification",
  "HTTPRouteSchemeRedirect",
  "ReferenceGrant",
  "TLSRoute",
  "TLSRouteModeMixed",
  "TLSRouteModeTerminate",
];

/** @returns undefined for a class that is accepted */
export function whyNotAccepted({ metadata, status }: GatewayClass = {}): string | undefined {
  const accepted = status?.conditions?.find(({ type }) => type === "Accepted");
  if (accepted !== undefined && accepted.status !== "True") return accepted.message;
  const isCurrent = accepted !== undefined && accepted.observedGeneration === metadata?.generation;
  return isCurrent ? undefined : "Traefik has not seen it yet";
}

/** Accepts classes in place of Traefik, which starts with the first Gateway. Clients wait for the class before they create one. */
export function acceptClasses(classes: readonly GatewayClass[], now: number): readonly Patch[] {
  return classes
    .filter((each) => whyNotAccepted(each) !== undefined)
    .map((object) => {
      const accepted = {
        type: "Accepted",
        status: "True",
        reason: "Accepted",
        message: "Traefik starts with the first Gateway",
        observedGeneration: object.metadata?.generation,
        lastTransitionTime: timeText(now),
      };
      const status = { conditions: [accepted], supportedFeatures: supportedFeatures.map((name) => ({ name })) };
      return { resource: gatewayClasses, object, change: { status } };
    });
}

import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import type { Manifest } from "../../../core/kube/resources.ts";
import { withheldLabel } from "../traefik/names.ts";
import { accessControl, offValues, openToAll } from "./annotations.ts";
import { type Classes, type ClassifiedIngress, classAnnotation } from "./classes.ts";
import { isWithheld, guardName as name } from "./guard.ts";
import { quoted } from "./ingress-route.ts";

/** While Traefik serves all classes, it also takes Ingresses without one that have such an annotation, or none. */
const takenAnnotations: readonly string[] = ["", "traefik"];

/** True for an Ingress that Traefik's own provider would serve, and must not. */
export function needsLabel(
  each: ClassifiedIngress,
  { allIngressClasses }: Classes,
  config: ResolvedClusterConfig,
): boolean {
  if (each.provider !== undefined) return each.provider === "traefik" && isWithheld(each, config);
  const { metadata, spec } = each.ingress;
  const isTaken = takenAnnotations.includes(metadata?.annotations?.[classAnnotation] ?? "");
  return allIngressClasses && spec?.ingressClassName === undefined && isTaken;
}

/** Traefik sees a new Ingress as early as k8sd does, so the API server adds the label itself. k8sd removes it. */
export function labelAtAdmission({ providers, allIngressClasses }: Classes): readonly Manifest[] {
  const apiVersion = "admissionregistration.k8s.io/v1";
  const classNames = JSON.stringify([...providers].flatMap(([each, provider]) => (provider === "traefik" ? each : [])));
  const annotated = `object.metadata.?annotations[?${quoted(classAnnotation)}].orValue("")`;
  const value = "object.metadata.annotations[key]";
  const isOpen = `key == ${quoted(openToAll.key)} && ${value} == ${quoted(openToAll.value)}`;
  const isGuard = `key.matches(${quoted(accessControl)}) && !(${value} in ${JSON.stringify(offValues)}) && !(${isOpen})`;
  const expression = [
    `object.spec.?ingressClassName.orValue(${annotated}) in ${classNames} && has(object.metadata.annotations) && object.metadata.annotations.exists(key, ${isGuard})`,
    ...(allIngressClasses
      ? [`!has(object.spec.ingressClassName) && ${annotated} in ${JSON.stringify(takenAnnotations)}`]
      : []),
  ].join(" || ");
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
        matchConditions: [{ name: "needs-label", expression }],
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

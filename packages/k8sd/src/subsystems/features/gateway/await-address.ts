import type { Manifest } from "../../../core/kube/resources.ts";
import { trafficService } from "../traefik/names.ts";

const name = "ck-gateway";
const apiVersion = "admissionregistration.k8s.io/v1";

const waiting = {
  status: "False",
  reason: "AddressNotAssigned",
  message: `The Service ${trafficService.namespace}/${trafficService.name} has no address. 'k8s status' says why.`,
};
const replacements = Object.entries(waiting).map(
  ([field, value]) =>
    `JSONPatch{op: "replace", path: "/status/conditions/" + string(index) + "/${field}", value: ${JSON.stringify(value)}}`,
);
const isProgrammed = 'each.type == "Programmed" && each.status == "True"';

/** Traefik writes again after each correction. With fixed times, that write changes nothing, which ends the loop. */
const since = `(oldObject.status.conditions.filter(each, each.reason == "${waiting.reason}") + object.status.conditions)[0].lastTransitionTime`;
const fixTimes = (conditions: string, path: string): string =>
  `${conditions}.transformList(index, each, JSONPatch{op: "replace", path: ${path} + string(index) + "/lastTransitionTime", value: ${since}})`;
const ofListener = fixTimes("listener.conditions", '"/status/listeners/" + string(at) + "/conditions/"');
const timePatches = [
  fixTimes("object.status.conditions", '"/status/conditions/"'),
  `object.status.?listeners.orValue([]).transformList(at, listener, ${ofListener}).flatten()`,
];

/**
 * Keeps a Gateway from being `Programmed` without an address. Traefik reports that condition regardless and would overwrite a
 * correction, so the API server corrects each of its writes.
 */
export function awaitAddress(classNames: readonly string[]): readonly Manifest[] {
  const expression = `object.status.conditions.transformList(index, each, ${isProgrammed}, [${replacements.join(", ")}])[0]`;
  return [
    {
      apiVersion,
      kind: "MutatingAdmissionPolicy",
      metadata: { name },
      spec: {
        failurePolicy: "Ignore",
        reinvocationPolicy: "Never",
        matchConstraints: {
          resourceRules: [
            {
              apiGroups: ["gateway.networking.k8s.io"],
              apiVersions: ["v1"],
              resources: ["gateways/status"],
              operations: ["UPDATE"],
            },
          ],
        },
        matchConditions: [
          { name: "class", expression: `object.spec.gatewayClassName in ${JSON.stringify(classNames)}` },
          { name: "no-address", expression: "size(object.status.?addresses.orValue([])) == 0" },
          { name: "programmed", expression: `object.status.conditions.exists(each, ${isProgrammed})` },
        ],
        mutations: [expression, ...timePatches].map((each) => ({
          patchType: "JSONPatch",
          jsonPatch: { expression: each },
        })),
      },
    },
    { apiVersion, kind: "MutatingAdmissionPolicyBinding", metadata: { name }, spec: { policyName: name } },
  ];
}

import type { Manifest } from "../../../core/kube/resources.ts";

const name = "ck-gateway-addresses";

/**
 * Refuses a Gateway that asks for an address of its own. Traefik would report it as programmed, and publish its routes at the
 * shared address, which may be a public one.
 */
export function refuseAddresses(classNames: readonly string[], shared: readonly string[]): readonly Manifest[] {
  const apiVersion = "admissionregistration.k8s.io/v1";
  const isUnchanged =
    "oldObject != null && has(oldObject.spec.addresses) && oldObject.spec.addresses == object.spec.addresses";
  return [
    {
      apiVersion,
      kind: "ValidatingAdmissionPolicy",
      metadata: { name },
      spec: {
        matchConstraints: {
          resourceRules: [
            {
              apiGroups: ["gateway.networking.k8s.io"],
              apiVersions: ["v1"],
              resources: ["gateways"],
              operations: ["CREATE", "UPDATE"],
            },
          ],
        },
        matchConditions: [
          { name: "class", expression: `object.spec.gatewayClassName in ${JSON.stringify(classNames)}` },
          { name: "addresses", expression: "has(object.spec.addresses)" },
        ],
        validations: [
          {
            expression: `(${isUnchanged}) || object.spec.addresses.all(each, !has(each.value) || each.value in ${JSON.stringify(shared)})`,
            message:
              "spec.addresses: all Gateways of this class share the addresses of the Service kube-system/cilium-ingress. Remove spec.addresses.",
          },
        ],
      },
    },
    {
      apiVersion,
      kind: "ValidatingAdmissionPolicyBinding",
      metadata: { name },
      spec: { policyName: name, validationActions: ["Deny"] },
    },
  ];
}

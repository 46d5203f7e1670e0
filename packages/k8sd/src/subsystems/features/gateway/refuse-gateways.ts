import type { IValidation } from "kubernetes-models/admissionregistration.k8s.io/v1";
import type { Manifest } from "../../../core/kube/resources.ts";

const name = "ck-gateway";

const noTcpOnWebPorts: IValidation = {
  expression: 'object.spec.listeners.all(each, each.protocol != "TCP" || !(each.port in [80, 443]))',
  message:
    "spec.listeners: a TCP listener on port 80 or 443 would get the connections of all Ingresses. Choose another port.",
};

/**
 * Refuses a Gateway that asks for an address of its own. Traefik would report it as programmed, and publish its routes at the
 * shared address, which may be a public one. Also refuses TCP on the ports of the ingress, which would get all its connections.
 */
export function refuseGateways(
  classNames: readonly string[],
  shared: readonly string[],
  hasIngress: boolean,
): readonly Manifest[] {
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
        ],
        validations: [
          {
            expression: `!has(object.spec.addresses) || (${isUnchanged}) || object.spec.addresses.all(each, !has(each.value) || each.value in ${JSON.stringify(shared)})`,
            message:
              "spec.addresses: all Gateways of this class share the addresses of the Service kube-system/cilium-ingress. Remove spec.addresses.",
          },
          ...(hasIngress ? [noTcpOnWebPorts] : []),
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

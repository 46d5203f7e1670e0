import { applyDefaults, applyNewClusterDefaults } from "../../../../src/core/config/defaults.ts";
import { fromUserFacing } from "../../../../src/core/config/user-facing.ts";

type User = Parameters<typeof fromUserFacing>[0];

const withNetwork = (user: User) => fromUserFacing({ network: { enabled: true }, ...user });
export const newCluster = (user: User = {}) => applyNewClusterDefaults(withNetwork(user));
export const upgradedCluster = (user: User = {}) => applyDefaults(withNetwork(user));

export const signal: AbortSignal = new AbortController().signal;

/** The entry of `managedFields` with which a manager owns a field. */
export function writtenBy(manager: string, ...path: string[]) {
  return { manager, fieldsV1: path.reduceRight((inner, name) => ({ [`f:${name}`]: inner }), {}) };
}

/** An Ingress that leads `NAME.test` to the Service `web`. */
export function site(name: string, annotations: Record<string, string> = {}, spec: object = {}) {
  const backend = { service: { name: "web", port: { number: 80 } } };
  const rules = [{ host: `${name}.test`, http: { paths: [{ path: "/", pathType: "Prefix" as const, backend }] } }];
  return { metadata: { namespace: "default", name, annotations }, spec: { rules, ...spec } };
}

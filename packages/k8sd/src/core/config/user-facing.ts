import {
  allConfigKeys,
  type GetClusterConfigResponse,
  nestPaths,
  type UserFacingClusterConfig,
  type UserFacingDatastoreConfig,
  valueAt,
} from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { parseCidr, parseIp } from "@k8sd/lib/ip.ts";
import { defined, withDeclaredDefaults } from "./defaults.ts";
import { type Problem, problem, throwProblems } from "./problems.ts";
import { storedKeys, storedPath } from "./stored-keys.ts";
import type { ClusterConfig } from "./types.ts";

type LoadBalancer = ClusterConfig["load-balancer"];
type Range = NonNullable<LoadBalancer["ranges"]>[number];

/** Converts the user-facing configuration to the stored one. Absent values stay absent. */
export function fromUserFacing(user: UserFacingClusterConfig): ClusterConfig {
  throwProblems(userFacingProblems(user), "invalid load-balancer.cidrs: ");
  return storedForm(user);
}

/** Finds values that cannot be stored. */
export function userFacingProblems(user: UserFacingClusterConfig): readonly Problem[] {
  const entries = user["load-balancer"]?.cidrs ?? [];
  return entries.flatMap((entry) => {
    const reason = entryProblem(entry);
    if (reason === undefined) return [];
    const remedy = "Use CIDRs such as 10.0.0.0/24 or ranges such as 10.0.0.10-10.0.0.20.";
    return [problem("load-balancer.cidrs", `load-balancer.cidrs contains ${reason}`, remedy, entry)];
  });
}

/** Converts without checking the values. */
export function storedForm(user: UserFacingClusterConfig): ClusterConfig {
  const given = new Map(allConfigKeys.map((key) => [storedPath(key), valueAt(user, key.path) ?? undefined]));
  const stored = nestPaths(storedKeys.map(([path]) => [path, given.get(path)])) as ClusterConfig;
  const { cidrs } = stored["load-balancer"];
  return cidrs === undefined
    ? stored
    : { ...stored, "load-balancer": { ...stored["load-balancer"], ...splitCidrs(cidrs) } };
}

/** Contains all sections, with keys in the contract's order, because it is also the order of the output. */
export function toUserFacing(config: ClusterConfig): UserFacingClusterConfig {
  const { "load-balancer": loadBalancer, annotations = {} } = config;
  const shown: ClusterConfig = {
    ...config,
    "load-balancer": { ...loadBalancer, cidrs: loadBalancerCidrs(loadBalancer) },
    annotations: Object.keys(annotations).length === 0 ? undefined : annotations,
  };
  return nestPaths(
    allConfigKeys.map((key) => [key.path, valueAt(shown, storedPath(key)) ?? (key.nullable ? null : undefined)]),
  );
}

/** The configuration of a cluster as its users see it. */
export function effectiveConfig(config: ClusterConfig): UserFacingClusterConfig {
  return toUserFacing(withDeclaredDefaults(config));
}

/** The response of GET /1.0/k8sd/cluster/config. */
export function toConfigResponse(config: ClusterConfig): GetClusterConfigResponse {
  const { "pod-cidr": podCidr, "service-cidr": serviceCidr } = config.network;
  return {
    status: effectiveConfig(config),
    datastore: toUserFacingDatastore(config.datastore),
    ...defined({ "pod-cidr": podCidr, "service-cidr": serviceCidr }),
  };
}

function toUserFacingDatastore(datastore: ClusterConfig["datastore"]): UserFacingDatastoreConfig {
  if (datastore.type !== "external") return defined({ type: datastore.type });
  return defined({
    type: datastore.type,
    servers: datastore["external-servers"],
    "ca-crt": datastore["external-ca-crt"],
    "client-crt": datastore["external-client-crt"],
    "client-key": datastore["external-client-key"],
  });
}

/** The beginning of an error that the contract answers with a status of its own. */
export const wrongTypePrefix = "failed to updated datastore config: ";

/** Clients may send the type that they have read. Only the connection to an external datastore can be changed here. */
export function refuseOtherType({ datastore: { type } }: ClusterConfig, present: ClusterConfig): void {
  if (type === undefined || type === "external" || type === present.datastore.type) return;
  throw new AppError("invalid", `${wrongTypePrefix}type must be "external" but is ${JSON.stringify(type)}`, {
    remedy: "Leave it out, or move the data with 'k8s datastore migrate'.",
  });
}

export function datastoreFromUserFacing(user: UserFacingDatastoreConfig): ClusterConfig["datastore"] {
  return defined({
    type: user.type,
    "external-servers": user.servers,
    "external-ca-crt": user["ca-crt"],
    "external-client-crt": user["client-crt"],
    "external-client-key": user["client-key"],
  });
}

function loadBalancerCidrs({ cidrs, ranges }: LoadBalancer): string[] | undefined {
  if (cidrs === undefined && ranges === undefined) return undefined;
  return [...(cidrs ?? []), ...(ranges ?? []).map(({ start, stop }) => `${start}-${stop}`)];
}

/** Users write CIDRs and `start-stop` ranges in one list; they are stored separately. */
function splitCidrs(entries: readonly string[]): { cidrs: string[]; ranges: Range[] } {
  return {
    cidrs: entries.filter((entry) => !entry.includes("-")),
    ranges: entries.filter((entry) => entry.includes("-")).map(toRange),
  };
}

function toRange(entry: string): Range {
  const [start = "", stop = ""] = entry.split("-").map((ip) => ip.trim());
  return { start, stop };
}

/** Returns the end of "load-balancer.cidrs contains …". */
function entryProblem(entry: string): string | undefined {
  const quoted = JSON.stringify(entry);
  if (!entry.includes("-"))
    return parseCidr(entry) === undefined ? `an invalid CIDR ${quoted}: invalid CIDR address: ${entry}` : undefined;
  const reason = entry.split("-").length > 2 ? "not in $START-$END format" : rangeProblem(toRange(entry));
  return reason === undefined ? undefined : `an IP range (${quoted}) ${reason}`;
}

/** Returns the end of "an IP range …". */
function rangeProblem({ start, stop }: Range): string | undefined {
  const from = parseIp(start);
  const to = parseIp(stop);
  const bad = (which: string, ip: string) => `with an invalid ${which} IP (${JSON.stringify(ip)}): unable to parse IP`;
  if (from === undefined) return bad("start", start);
  if (to === undefined) return bad("stop", stop);
  if (from.family !== to.family)
    return `with a start IP (${JSON.stringify(start)}) and a stop IP (${JSON.stringify(stop)}) of different families`;
  if (from.value <= to.value) return undefined;
  return `with start IP (${JSON.stringify(start)}) greater than the stop IP (${JSON.stringify(stop)})`;
}

import { undefinedIfForbidden } from "@k8sd/datastore/client/calls.ts";
import { type Channel, type ClientTls, openChannel } from "@k8sd/datastore/client/channel.ts";
import { rangeRequest, txnRequest } from "@k8sd/datastore/client/messages.ts";
import {
  RangeRequest,
  RangeResponse,
  StatusRequest,
  StatusResponse,
  TxnRequest,
  TxnResponse,
} from "@k8sd/datastore/gen/etcd.ts";
import { isKind } from "@k8sd/lib/app-error.ts";
import { reasonText } from "../etcd/member-facts.ts";

/** Why an external datastore cannot hold the cluster. */
export interface ExternalProblem {
  readonly message: string;
  readonly remedy: string;
}

export interface ExternalDatastore {
  /** Client URLs; each of them has to work. */
  readonly endpoints: readonly string[];
  readonly tls: ClientTls;
}

/** The keys of k8sd, those of kube-apiserver, and the one with which API servers agree on compactions. */
export const neededPrefixes = ["k8sd/", "/registry/", "compact_rev_key"];
/** The oldest etcd that kube-apiserver supports. */
const oldestVersion = [3, 5];
/** The oldest version with which kube-apiserver serves consistent lists from its cache. */
const goodVersion = "3.5.13";
const answerMs = 5_000;

const grants = neededPrefixes.map((prefix) => `etcdctl role grant-permission ROLE --prefix=true readwrite ${prefix}`);

/** Finds everything that prevents a new cluster in this datastore, without writing to it. */
export async function externalProblems(
  { endpoints, tls }: ExternalDatastore,
  signal: AbortSignal,
): Promise<readonly ExternalProblem[]> {
  const seen = await Promise.all(endpoints.map((endpoint) => look(endpoint, tls, signal)));
  signal.throwIfAborted();
  const problems = seen.flatMap((one) => one.problems);
  const clusters = new Map(
    seen.flatMap(({ endpoint, clusterId }) => (clusterId === undefined ? [] : [[clusterId, endpoint]])),
  );
  if (clusters.size > 1) {
    problems.push({
      message: `the servers ${[...clusters.values()].join(" and ")} belong to different datastores`,
      remedy: "List only the members of one etcd cluster in datastore-servers.",
    });
  }
  return problems.length > 0 ? problems : await contentProblems(endpoints, tls, signal);
}

interface Look {
  readonly endpoint: string;
  readonly clusterId: bigint | undefined;
  readonly problems: readonly ExternalProblem[];
}

async function look(endpoint: string, tls: ClientTls, signal: AbortSignal): Promise<Look> {
  const channel = openChannel({ endpoints: [endpoint], tls, timeoutMs: answerMs });
  try {
    const [prefix = ""] = neededPrefixes;
    const { header } = await read(channel, prefix, signal);
    return { endpoint, clusterId: header?.clusterId, problems: await stateProblems(endpoint, channel, signal) };
  } catch (error) {
    signal.throwIfAborted();
    return { endpoint, clusterId: undefined, problems: [unusable(endpoint, error)] };
  } finally {
    channel.close();
  }
}

function unusable(endpoint: string, error: unknown): ExternalProblem {
  if (isKind(error, "forbidden")) return forbidden(endpoint, error);
  return {
    message: `the datastore server ${endpoint} cannot be used: ${reasonText(error)}`,
    remedy:
      "Check datastore-servers, that the server runs and can be reached from here, and datastore-ca-crt and datastore-client-crt.",
  };
}

function forbidden(endpoint: string, error: unknown): ExternalProblem {
  return {
    message: `the datastore server ${endpoint} denies access to the cluster's keys: ${reasonText(error)}`,
    remedy: `Give the user of the client certificate a role with: ${grants.join("; ")}.`,
  };
}

/** Without administrator rights, which etcd's status requires, no problem can be found. */
async function stateProblems(
  endpoint: string,
  channel: Channel,
  signal: AbortSignal,
): Promise<readonly ExternalProblem[]> {
  const path = "/etcdserverpb.Maintenance/Status";
  const status = await undefinedIfForbidden(
    channel.unary("ask the state of", path, StatusRequest, StatusResponse, {}, { signal }),
  );
  if (status === undefined) return [];
  const problems: ExternalProblem[] = [];
  problems.push(...versionProblems(endpoint, status.version));
  if (status.isLearner) {
    problems.push({
      message: `the datastore server ${endpoint} is a learner, which does not answer reads`,
      remedy: "Promote it, or leave it out of datastore-servers.",
    });
  }
  for (const alarm of status.errors) {
    problems.push({
      message: `the datastore server ${endpoint} reports: ${alarm.trim()}`,
      remedy: "Remove the cause, then disarm the alarm with 'etcdctl alarm disarm'.",
    });
  }
  return problems;
}

export function versionProblems(endpoint: string, version: string): readonly ExternalProblem[] {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  const [oldMajor = 0, oldMinor = 0] = oldestVersion;
  if (major > oldMajor || (major === oldMajor && minor >= oldMinor)) return [];
  return [
    {
      message: `the datastore server ${endpoint} runs etcd ${version}, which kube-apiserver does not support`,
      remedy: `Use etcd ${goodVersion} or later.`,
    },
  ];
}

/** Checks that the datastore accepts writes and contains no keys of another cluster. */
async function contentProblems(
  endpoints: readonly string[],
  tls: ClientTls,
  signal: AbortSignal,
): Promise<readonly ExternalProblem[]> {
  const channel = openChannel({ endpoints, tls, timeoutMs: answerMs });
  const where = endpoints.join(", ");
  try {
    const held: string[] = [];
    for (const prefix of neededPrefixes) {
      const { count } = await read(channel, prefix, signal);
      if (count > 0) held.push(`${count} ${count === 1 ? "key" : "keys"} below ${prefix}`);
    }
    if (held.length > 0) {
      return [
        {
          message: `the datastore ${where} is not empty: it contains ${held.join(" and ")}`,
          remedy: "Give a datastore without these keys; k8s never deletes data that it did not write.",
        },
      ];
    }
    for (const prefix of neededPrefixes) await tryWrite(channel, prefix, signal);
    return [];
  } catch (error) {
    signal.throwIfAborted();
    return [unusable(where, error)];
  } finally {
    channel.close();
  }
}

async function read(channel: Channel, prefix: string, signal: AbortSignal): Promise<RangeResponse> {
  const request = rangeRequest({ prefix }, { countOnly: true });
  return channel.unary("read from", "/etcdserverpb.KV/Range", RangeRequest, RangeResponse, request, { signal });
}

/** etcd checks permissions for both branches of a transaction. The comparison never holds, so nothing is written. */
async function tryWrite(channel: Channel, key: string, signal: AbortSignal): Promise<void> {
  const request = txnRequest({
    compare: [{ key, target: "version", is: "<", to: 0 }],
    success: [
      { op: "put", key, value: "" },
      { op: "delete", range: { prefix: `${key}/` } },
    ],
  });
  await channel.unary("write to", "/etcdserverpb.KV/Txn", TxnRequest, TxnResponse, request, { signal });
}

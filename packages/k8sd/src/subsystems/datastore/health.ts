import type { DatastoreReport } from "@k8sd/api-types";
import { undefinedIfForbidden } from "@k8sd/datastore/client/calls.ts";
import type { Datastore, Txn } from "@k8sd/datastore/client/datastore.ts";
import { errorReport } from "@k8sd/lib/app-error.ts";
import { orAborted, withDeadline } from "@k8sd/lib/wait.ts";
import type { Core } from "../../core/core.ts";
import { createMemberCalls } from "../../core/datastore/etcd/member-calls.ts";
import type { EtcdMember } from "../../core/datastore/etcd/member-types.ts";
import { datastoreOptions } from "../../core/node/connections.ts";
import { datastoreDirectories, diskNotice } from "../../core/node/disk-notice.ts";
import type { Notice } from "../../core/node/notices.ts";
import { quorumAdvice } from "../../core/peers/quorum-advice.ts";
import { largestConsumer } from "./largest-consumer.ts";
import { quotaNotice } from "./quota-notice.ts";
import { askVoters, membersNotice } from "./responding-members.ts";

type HealthDeps = Pick<Core, "member" | "connections" | "members" | "contact" | "host" | "notices">;

export type DatastoreHealth = ReturnType<typeof createDatastoreHealth>;

const probeKey = "k8sd/write-probe";
/** Passes the quota, the quorum and the commit like any write. The comparison never holds, so no key or revision changes. */
const probe: Txn = {
  compare: [{ key: probeKey, target: "version", is: "<", to: 0 }],
  success: [{ op: "put", key: probeKey, value: "" }],
};

/** An estimate of what fills the datastore lasts this long, unless the size changes by a tenth. */
const estimateLastsMs = 600_000;
const estimateMs = 120_000;
/** A slower estimate is in a later status. */
const awaitEstimateMs = 700;
const summaryMs = 3_000;

/** Checks on request whether the datastore works. `k8s status` and `k8s datastore status` share these checks. */
export function createDatastoreHealth(deps: HealthDeps) {
  const datastore = async (): Promise<Datastore> => deps.connections().datastore();
  let estimate: { readonly at: number; readonly inUse: number; readonly result: Promise<string> } | undefined;

  async function consumer(store: Datastore, inUse: number, signal: AbortSignal): Promise<string | undefined> {
    const at = performance.now();
    if (estimate === undefined || at - estimate.at > estimateLastsMs || Math.abs(inUse - estimate.inUse) > inUse / 10) {
      estimate = { at, inUse, result: largestConsumer(store, inUse, AbortSignal.timeout(estimateMs)) };
      estimate.result.catch(() => {
        estimate = undefined;
      });
    }
    return orAborted(estimate.result, withDeadline(signal, awaitEstimateMs)).catch(() => undefined);
  }

  /** @throws when the datastore does not accept a write */
  async function write(signal: AbortSignal): Promise<void> {
    await (await datastore()).txn(probe, { signal });
  }

  /** Undefined also when the datastore does not respond. */
  async function quota(signal: AbortSignal): Promise<Notice | undefined> {
    const store = await datastore().catch(() => undefined);
    const usage = await store?.status({ signal }).catch(() => undefined);
    if (store === undefined || usage === undefined) return undefined;
    return quotaNotice(usage, {
      spec: deps.member().node.spec,
      services: deps.host.services,
      consumer: () => consumer(store, usage.dbSizeInUse, signal),
    });
  }

  /** The voters of k8sd's own etcd, if there are several control planes; none when no member responds. */
  async function voters(signal: AbortSignal): Promise<readonly EtcdMember[]> {
    const { id, node } = deps.member();
    const others = deps
      .members()
      .filter((each) => each.id !== id && each.role === "control-plane" && each.state !== "removed");
    if (node.spec.role === "worker" || node.spec.datastore.engine !== "etcd" || others.length === 0) return [];
    const isSilent = (name: string): boolean =>
      others.some((each) => each.name === name && typeof deps.contact(each.id) !== "string");
    try {
      const options = await datastoreOptions(node.spec, () => others.flatMap(({ addresses }) => addresses.slice(0, 1)));
      const calls = createMemberCalls({ ...options, endpoints: [...options.endpoints, ...(options.others?.() ?? [])] });
      return await askVoters(calls, isSilent, signal).finally(calls.close);
    } catch {
      return [];
    }
  }

  async function writeFault(signal: AbortSignal): Promise<string | undefined> {
    try {
      if ((await undefinedIfForbidden((await datastore()).status({ signal })))?.leader === 0n) {
        return `it has no leader. ${quorumAdvice(deps.member().node.spec, deps)}`;
      }
      await write(signal);
      return undefined;
    } catch (error) {
      return errorReport(error);
    }
  }

  /** The verdict for `k8s datastore status`. */
  async function summary(caller: AbortSignal): Promise<Pick<DatastoreReport, "fault" | "degraded" | "warnings">> {
    const signal = withDeadline(caller, summaryMs);
    const [disk, room, members, refusal] = await Promise.all([
      diskNotice(datastoreDirectories(deps.member().node.spec)),
      quota(signal),
      voters(signal),
      writeFault(signal),
    ]);
    const found = [disk, room].filter((notice) => notice !== undefined);
    const noted = deps.notices.all().filter(({ name }) => /^(Datastore|Disk)/.test(name));
    const fault = [...found, ...noted].find(({ rootCause }) => rootCause)?.message ?? refusal;
    const degraded = membersNotice(members)?.message;
    const warnings = found.filter(({ harmless }) => harmless).map(({ message }) => message);
    return {
      ...(fault === undefined ? {} : { fault }),
      ...(degraded === undefined ? {} : { degraded }),
      ...(warnings.length === 0 ? {} : { warnings }),
    };
  }

  return { write, quota, voters, summary };
}

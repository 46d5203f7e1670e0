import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { hostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import { quorumWithout } from "../../../core/datastore/etcd/member-facts.ts";
import type { EtcdMembers, EtcdQuorum, MemberReference } from "../../../core/datastore/etcd/member-types.ts";
import { createEtcdMembers } from "../../../core/datastore/etcd/members.ts";
import { withClusterLock } from "../../../core/ledger/lock.ts";
import type { MemberRecord } from "../../../core/ledger/records.ts";
import { clientTls } from "../../../core/node/connections.ts";
import { etcdSpec, k8sdPortOf, peerUrl } from "../../../core/node/datastore-spec.ts";
import type { StepContext } from "../../../core/operations/plan.ts";

export interface EtcdRemoval {
  /** Spec of this node. */
  readonly spec: NodeSpec;
  readonly member: Pick<MemberRecord, "name" | "addresses">;
  /** Addresses of the other control planes. */
  readonly others: readonly string[];
  /** Removes the member even when etcd loses its quorum. */
  readonly force: boolean;
}

/** Removals run one at a time, because two at once could end a quorum that each of them sees. */
const turnMs = 60_000;
const removeMs = 60_000;
const looks = 2;
const betweenLooksMs = 500;

type MemberRemoval = Omit<EtcdRemoval, "force">;

/** Returns the remaining members when they have no quorum; undefined when the removal is safe. */
export async function findLostQuorum(removal: MemberRemoval, signal: AbortSignal): Promise<EtcdQuorum | undefined> {
  const { spec, member, others } = removal;
  const reachable = others.filter((address) => !member.addresses.includes(address));
  await using members = await connectMembers({ spec, others: reachable });
  for (let look = 1; ; look++) {
    const seen = await members.list({ signal, timeoutMs: 3_000 });
    const self = seen.members.find(({ peerUrls }) => peerUrls.includes(peerUrlOf(removal)));
    if (self === undefined || self.isLearner) return undefined;
    const after = quorumWithout(seen.members, self.id);
    if (after.has) return undefined;
    // A busy member may answer too late once.
    if (look === looks) return after;
    await sleep(betweenLooksMs, signal);
  }
}

/** Rejects a removal that would cost etcd its quorum. */
export async function checkQuorumWithout(removal: MemberRemoval, signal: AbortSignal): Promise<void> {
  const after = await findLostQuorum(removal, signal);
  if (after === undefined) return;
  const { name } = removal.member;
  throw new AppError(
    "conflict",
    `cannot remove ${name}: then ${after.healthyVoters} of ${after.voters} voting members of etcd are healthy, and ${after.needed} are needed to write`,
    {
      remedy:
        "Start the other members, or remove the lost ones first. --force removes the node anyway, and the cluster stops until 'k8s recover'.",
    },
  );
}

type Context = Pick<StepContext, "signal" | "progress">;

export function removeEtcdMember(removal: EtcdRemoval, datastore: Datastore, context: Context): Promise<void> {
  const { spec, member, others, force } = removal;
  const reachable = others.filter((address) => !member.addresses.includes(address));
  const who = { peerUrl: peerUrlOf(removal) };
  return removeMemberOfEtcd({ spec, who, others: reachable, force }, datastore, context);
}

interface RemovalOrder extends Pick<EtcdRemoval, "spec" | "others" | "force"> {
  readonly who: MemberReference;
}

export async function removeMemberOfEtcd(order: RemovalOrder, datastore: Datastore, context: Context): Promise<void> {
  const { signal } = context;
  await withClusterLock(datastore, { name: "etcd-members", signal, waitMs: turnMs }, async (held) => {
    await using members = await connectMembers(order);
    await members.remove(order.who, {
      signal: held,
      timeoutMs: removeMs,
      force: order.force,
      onProgress: (progress) => context.progress(progress),
    });
  });
}

function peerUrlOf({
  spec,
  member: {
    addresses: [address = ""],
  },
}: MemberRemoval): string {
  return peerUrl(address, etcdSpec(spec).peerPort);
}

async function connectMembers({ spec, others }: Pick<EtcdRemoval, "spec" | "others">): Promise<EtcdMembers> {
  const { endpoints, clientPort } = etcdSpec(spec);
  return createEtcdMembers({
    endpoints: [...endpoints, ...others.map((address) => `https://${hostPort(address, clientPort)}`)],
    ...k8sdPortOf(spec),
    tls: await clientTls(spec),
  });
}

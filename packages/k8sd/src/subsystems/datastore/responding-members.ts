import type { ListedMember } from "@k8sd/datastore/client/datastore.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { MemberCalls } from "../../core/datastore/etcd/member-calls.ts";
import { describeMember, quorumOf } from "../../core/datastore/etcd/member-facts.ts";
import { withHealth } from "../../core/datastore/etcd/member-status.ts";
import type { EtcdMember } from "../../core/datastore/etcd/member-types.ts";
import type { Notice } from "../../core/node/notices.ts";

/** Short, because the status must also be available while etcd hangs. */
const askMs = 1_200;
/** A machine that is off must not delay the status. Its etcd is still asked, because it also runs without k8sd. */
const silentMs = 200;

/** Asks each voter of etcd for its health. @param isSilent whether the k8sd of this name does not respond */
export async function askVoters(
  calls: MemberCalls,
  isSilent: (name: string) => boolean,
  signal: AbortSignal,
): Promise<readonly EtcdMember[]> {
  const ask = async (member: ListedMember): Promise<readonly EtcdMember[]> =>
    (await withHealth(calls, [member], isSilent(member.name) ? silentMs : askMs, signal)).members;
  const members = await calls.list(false, withDeadline(signal, askMs));
  return (await Promise.all(members.filter(({ isLearner }) => !isLearner).map(ask))).flat();
}

/** True when the cluster keeps its quorum after one more failure. */
export const isHighlyAvailable = (voters: readonly EtcdMember[]): boolean => quorumOf(voters).canLose > 0;

/** Names the voters that do not work. Without a quorum, another condition reports that. */
export function membersNotice(members: readonly EtcdMember[]): Notice | undefined {
  const { voters, healthyVoters, has, canLose } = quorumOf(members);
  if (!has || healthyVoters === voters) return undefined;
  const failing = members.flatMap((each) => (each.health.ok ? [] : [`${describeMember(each)}: ${each.health.reason}`]));
  const risk = canLose === 0 ? ", so the next failure stops the cluster" : "";
  const message = `${healthyVoters} of ${voters} etcd members respond (${failing.join("; ")})${risk}. Run 'k8s status' on the missing node, or start its machine`;
  return { reason: "Degraded", message, harmless: true };
}

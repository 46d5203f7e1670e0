import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { ContactOf } from "../../core/mesh/contact.ts";
import type { Notice } from "../../core/node/notices.ts";
import type { KnownMember } from "../../core/peers/roster.ts";

type ControlPlane = Pick<KnownMember, "id" | "name">;

/** Short, because the status must also be available while etcd hangs. */
const askMs = 1_500;

/**
 * Finds the control planes that are no voters of etcd, as after a recovery without them.
 * @returns none when etcd does not answer, which a condition tells
 */
export async function findWithoutVote(
  others: readonly ControlPlane[],
  datastore: () => Promise<Pick<Datastore, "memberList">>,
  signal: AbortSignal,
): Promise<readonly ControlPlane[]> {
  if (others.length === 0) return [];
  try {
    const members = await (await datastore()).memberList({ signal: withDeadline(signal, askMs) });
    return others.filter(({ name }) => !members.some((member) => member.name === name && !member.isLearner));
  } catch {
    return [];
  }
}

/** Those that answer join etcd by themselves. */
export function withoutVoteNotice(found: readonly ControlPlane[], contact: ContactOf): Notice | undefined {
  const sentences = found.flatMap(({ id, name }) => {
    const known = contact(id);
    if (known === "answers") return [];
    const removal = known === "unknown" ? "" : `. If it is lost for good, run 'k8s remove-node ${name} --force'`;
    return [`the node ${name} has no vote in etcd until it is back${removal}`];
  });
  return sentences.length === 0 ? undefined : { reason: "Away", message: sentences.join("; "), harmless: true };
}

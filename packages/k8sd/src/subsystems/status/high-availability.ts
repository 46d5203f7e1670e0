import { withDeadline } from "@k8sd/lib/wait.ts";
import type { Core } from "../../core/core.ts";

/** Short, because the status must also be available while the control planes hang. */
const askMs = 1_500;

/** On a worker: asks a control plane. Counts the live control planes when none responds, or one of an earlier release. */
export async function askHighAvailability(
  { members, contact, link }: Pick<Core, "members" | "contact" | "link">,
  signal: AbortSignal,
): Promise<boolean> {
  const all = members().filter(({ role, state }) => role === "control-plane" && state === "active");
  if (all.length < 3) return false;
  const ask = async () => (await link())?.ask("highAvailability", undefined, withDeadline(signal, askMs));
  const answer = await ask().catch(() => undefined);
  const alive = all.filter(({ id }) => contact(id) === "answers").length;
  return answer?.["high-availability"] ?? alive - 1 > all.length / 2;
}

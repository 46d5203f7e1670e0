import type { EndpointName, ResponseOf } from "@k8sd/api-types";
import type { Core } from "../../core/core.ts";
import { askEach } from "../../core/peers/ask-each.ts";
import type { KnownMember } from "../../core/peers/roster.ts";

/** Includes those that are joining, so that they hear the holder before they start to take part. */
export function otherControlPlanes({ members, self }: Pick<Core, "members" | "self">): readonly KnownMember[] {
  const { nodeId } = self();
  return members().filter(({ id, role, state }) => id !== nodeId && role === "control-plane" && state !== "removed");
}

export interface Answer<T> {
  readonly name: string;
  readonly answer?: T;
  readonly error?: unknown;
}

export async function askControlPlanes<N extends EndpointName>(
  deps: Pick<Core, "members" | "self" | "copies">,
  question: N,
  body: unknown,
  signal: AbortSignal,
): Promise<readonly Answer<ResponseOf<N>>[]> {
  const active = otherControlPlanes(deps).filter(({ state }) => state === "active");
  const ask = async ({ k8sdAddress }: KnownMember, until: AbortSignal): Promise<ResponseOf<N>> =>
    (await deps.copies.clientFor(k8sdAddress)).ask(question, body, until);
  return (await askEach(active, ask, signal)).map(({ peer, ...outcome }) => ({ name: peer.name, ...outcome }));
}

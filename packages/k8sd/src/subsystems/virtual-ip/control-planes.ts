import type { EndpointName, ResponseOf } from "@k8sd/api-types";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { Core } from "../../core/core.ts";
import type { KnownMember } from "../../core/peers/roster.ts";

const answerMs = 8_000;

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

export function askControlPlanes<N extends EndpointName>(
  deps: Pick<Core, "members" | "self" | "copies">,
  question: N,
  body: unknown,
  signal: AbortSignal,
): Promise<readonly Answer<ResponseOf<N>>[]> {
  const active = otherControlPlanes(deps).filter(({ state }) => state === "active");
  return Promise.all(
    active.map(async ({ name, k8sdAddress }) => {
      try {
        const client = await deps.copies.clientFor(k8sdAddress);
        return { name, answer: await client.ask(question, body, withDeadline(signal, answerMs)) };
      } catch (error) {
        signal.throwIfAborted();
        return { name, error };
      }
    }),
  );
}

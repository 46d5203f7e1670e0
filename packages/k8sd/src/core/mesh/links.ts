import type { Liveness } from "./member-table.ts";
import type { Problem, UnreachableReason } from "./reachability.ts";
import type { NodeId } from "./types.ts";
import { createReader, createWriter } from "./wire.ts";

/** Whether a node reaches another one that is alive. */
export type Link = { readonly to: NodeId } & ({ readonly rttMs: number } | { readonly problem: UnreachableReason });

export interface NodeLinks {
  readonly from: NodeId;
  readonly links: readonly Link[];
}

/** Nodes find each other again within this time, after a restart or a return. */
const reconnectMs = 10_000;
/** A node tries again more often, so an older problem may be over. */
const recentMs = 30_000;

/** Returns undefined while nothing is certain. */
export function linkTo(
  to: NodeId,
  { state, since, rttMs }: Pick<Liveness, "state" | "since" | "rttMs">,
  problem: Problem | undefined,
  now: number,
): Link | undefined {
  if (state !== "alive") return undefined;
  if (problem === undefined) return rttMs === undefined ? undefined : { to, rttMs };
  const isLasting = now - Math.max(since, problem.since) >= reconnectMs && now - problem.at < recentMs;
  return isLasting ? { to, problem: problem.reason } : undefined;
}

const reasons = [
  "dns",
  "tcp",
  "tls",
  "clock",
  "not-a-member",
  "no-answer",
] as const satisfies readonly UnreachableReason[];

/** Keeps the answer below the size of a message. */
const maxLinks = 2_000;

export function encodeLinks(all: readonly Link[]): Uint8Array {
  const links = all.slice(0, maxLinks);
  const out = createWriter();
  out.number(links.length);
  for (const link of links) {
    out.id(link.to);
    if ("problem" in link) out.byte(reasons.indexOf(link.problem) + 1);
    else {
      out.byte(0);
      out.number(Math.round(link.rttMs * 1_000));
    }
  }
  return out.finish();
}

/** @throws WireError */
export function decodeLinks(bytes: Uint8Array): readonly Link[] {
  const input = createReader(bytes);
  const links = Array.from({ length: input.count(maxLinks) }, (): Link => {
    const to = input.id();
    const reason = input.byte();
    return reason === 0 ? { to, rttMs: input.number() / 1_000 } : { to, problem: reasons[reason - 1] ?? "no-answer" };
  });
  input.end();
  return links;
}

import { errorText } from "@k8sd/lib/app-error.ts";
import type { Liveness } from "./member-table.ts";
import type { NodeId } from "./types.ts";

/** Why a peer cannot be reached. It tells an administrator what to check first. */
export type UnreachableReason =
  /** No address is known, or the host name does not resolve. */
  | "dns"
  /** The connection was refused, or the address is unreachable. */
  | "tcp"
  /** Another program or a node with another key answers at the address. */
  | "tls"
  /** A certificate is expired or not valid yet, so one of the two clocks is wrong. */
  | "clock"
  /** One of the two nodes is not a member for the other. */
  | "not-a-member"
  /** The connection is open, but the peer does not answer. */
  | "no-answer";

export interface Problem {
  readonly reason: UnreachableReason;
  readonly detail: string;
  /** Wall time of the last attempt. */
  readonly at: number;
  /** Wall time of the first attempt that failed. */
  readonly since: number;
}

export interface PeerReport extends Liveness {
  readonly id: NodeId;
  readonly peerId: string;
  readonly addresses: readonly string[];
  readonly connected: boolean;
  /** Only for unreachable peers. */
  readonly problem?: Problem;
}

export type DialPhase = "resolve" | "dial" | "stream";

/** Finds the reason for an error in a phase of a connection attempt. */
export function classify(phase: DialPhase, error: unknown): Pick<Problem, "reason" | "detail"> {
  const chain = flatten(error);
  const names = chain.map(({ name }) => name);
  const text = chain.map(({ message }) => message).join("; ");
  const isLate = names.length > 0 && names.every((name) => /^(Abort|Timeout)Error$/.test(name));
  const detail = isLate ? "no answer in time" : text === "" ? errorText(error) : text.slice(0, 300);
  const reason = (): UnreachableReason => {
    if (phase === "resolve") return "dns";
    if (/not valid yet|not yet valid|expired/i.test(text)) return "clock";
    if (names.some((name) => /Denied|Intercepted/.test(name))) return "not-a-member";
    // The peer closed the connection after the handshake, so it knows this node and refuses it.
    if (phase === "stream") return names.includes("TimeoutError") ? "no-answer" : "not-a-member";
    if (names.some((name) => /Encryption|Crypto|Certificate|UnexpectedPeer|Handshake/.test(name))) return "tls";
    if (/certificate|\bssl\b|\btls\b|wrong version number|EPROTO/i.test(text)) return "tls";
    return "tcp";
  };
  return { reason: reason(), detail };
}

function flatten(error: unknown, depth = 0): Error[] {
  if (!(error instanceof Error) || depth > 5) return [];
  const inner = error instanceof AggregateError ? error.errors : [];
  return [error, ...[...inner, error.cause].flatMap((each) => flatten(each, depth + 1))];
}

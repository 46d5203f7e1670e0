import { timeText } from "@k8sd/lib/time-text.ts";
import type { Liveness } from "./member-table.ts";

/** Whether a member answers, as far as this node knows. `silentSince` is a time for people. */
export type Contact = "answers" | "unknown" | { readonly silentSince: string };
export type ContactOf = (id: string) => Contact;

/** A k8sd that announced its stop may be restarting, which takes seconds. */
const restartMs = 30_000;

/** Advice to remove a member is only for one that is silent. */
export function contactOf(seen: Liveness | undefined, now: number): Contact {
  if (seen === undefined) return "unknown";
  const { state, since, lastContact = since } = seen;
  if (state === "dead" || (state === "left" && now - since > restartMs)) {
    return { silentSince: timeText(lastContact) };
  }
  return state === "alive" ? "answers" : "unknown";
}

/** The way to the name or address of a member whose machine is gone. undefined when the member may be alive. */
export function replaceRemedy(name: string, contact: Contact, then: string): string | undefined {
  if (typeof contact === "string") return undefined;
  return `${name} has been silent since ${contact.silentSince}. If its machine is gone or was installed anew, run 'k8s remove-node ${name}' on a control plane, then ${then}.`;
}

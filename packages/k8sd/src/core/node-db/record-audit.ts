import { errorText } from "@k8sd/lib/app-error.ts";
import type { Audit, AuditEntry } from "./audit.ts";

type What = Pick<AuditEntry, "action" | "details">;

/** The requester of an action. */
export interface Actor {
  /** `root`, `member`, `k8sd` for its own actions, or the header whose token was valid. */
  readonly actor: string;
  /** The client's address; `unix` for the control socket. */
  readonly source: string;
}

/** For actions that k8sd starts by itself. */
export const systemActor: Actor = { actor: "k8sd", source: "itself" };

/** Records the beginning of an action, since a crash may prevent its end, and its outcome. */
export function recordAudit<T>(
  audit: Pick<Audit, "record">,
  { actor, source }: Actor,
  what: What,
  result: Promise<T>,
): void {
  const entry = { ...what, actor, details: { ...what.details, source } };
  audit.record({ ...entry, outcome: "begun" });
  result.then(
    () => audit.record({ ...entry, outcome: "ok" }),
    (error: unknown) => audit.record({ ...entry, outcome: errorText(error) }),
  );
}

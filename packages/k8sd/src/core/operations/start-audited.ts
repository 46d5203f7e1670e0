import type { Audit, AuditEntry } from "../node-db/audit.ts";
import { type Actor, recordAudit } from "../node-db/record-audit.ts";
import { oncePerRequest } from "./deferred.ts";
import type { OperationKind, Plan, Step } from "./plan.ts";
import type { OperationRun, Runner } from "./runner.ts";
import { startWhenIdle } from "./start-when-idle.ts";

export interface AuditedRequest {
  readonly requestId: string;
  readonly caller: Actor;
}

interface Prepared<S extends Step, Input extends object, Secret> {
  readonly plan: Plan<S, Input, Secret>;
  readonly secret?: Secret;
  readonly audit: Pick<AuditEntry, "action" | "details">;
}

const defaultTimeoutMs = 90_000;
const maxTimeoutMs = 3_600_000;

/** Starts one operation for each request ID, after the running one has ended, and records it in the audit log. */
export function createAuditedStart<R>(
  { runner, audit }: { readonly runner: Pick<Runner, "find" | "start">; readonly audit: Pick<Audit, "record"> },
  kind: OperationKind,
  resultOf: (result: unknown) => R,
) {
  const requests = oncePerRequest(runner, resultOf);
  /** @param timeoutMs 0 for the default */
  return <S extends Step, Input extends object, Secret>(
    { requestId, caller }: AuditedRequest,
    timeoutMs: number,
    prepare: (signal: AbortSignal) => Promise<Prepared<S, Input, Secret>>,
  ): OperationRun<R> =>
    requests.run(requestId, async (tell) => {
      const limitMs = Math.ceil(Math.min(timeoutMs || defaultTimeoutMs, maxTimeoutMs));
      const until = performance.now() + limitMs;
      const signal = AbortSignal.timeout(limitMs);
      const { plan, audit: entry, ...secret } = await prepare(signal);
      const start = async () =>
        runner.start(plan, { ...secret, timeoutMs: Math.max(Math.ceil(until - performance.now()), 0) });
      const run = await startWhenIdle(start, { kind, requestId, signal, tell });
      recordAudit(audit, caller, entry, run.result);
      return run;
    });
}

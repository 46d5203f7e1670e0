import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino } from "pino";
import { createPaths } from "../../src/core/host/paths.ts";
import { createRun } from "../../src/core/host/run.ts";
import { createKubeClient } from "../../src/core/kube/kube-client.ts";
import type { NodeContext } from "../../src/core/node/context.ts";
import { createAudit } from "../../src/core/node-db/audit.ts";
import { createJournal } from "../../src/core/node-db/journal.ts";
import { openNodeDb } from "../../src/core/node-db/node-db.ts";
import type { BoundaryHook, BoundaryMoment } from "../../src/core/operations/fault-points.ts";
import { createRunner } from "../../src/core/operations/runner.ts";
import { startApiServer } from "../integration/core/kube/api-server.ts";

export const byRoot = (requestId: string) => ({ requestId, caller: { actor: "root", source: "unix" } });

export type OperationNode = Awaited<ReturnType<typeof createOperationNode>>;

/** A control plane with a journal, an audit log and an API server, for operations that change Kubernetes objects. */
export async function createOperationNode() {
  const stack = new AsyncDisposableStack();
  const { path: root } = stack.use(await mkdtempDisposable(join(tmpdir(), "k8sd-operation-")));
  const server = stack.use(await startApiServer());
  const kube = stack.use(createKubeClient(server.kubeconfig));
  const db = stack.use(openNodeDb(":memory:"));
  const journal = createJournal(db, Date.now);
  const audit = createAudit(db, Date.now);
  const paths = createPaths({ root, snap: join(root, "snap"), snapCommon: join(root, "common") });
  const logged: string[] = [];
  const log = pino({ level: "debug" }, { write: (line) => void logged.push(line) });
  return {
    server,
    kube,
    paths,
    journal,
    audit,
    /** Everything that the node has logged, and that its database holds outside of the operations' secrets. */
    recorded: (): string => {
      const rows = ["operation", "operation_step", "audit"].map((table) => db.prepare(`SELECT * FROM ${table}`).all());
      return JSON.stringify([logged, rows]);
    },
    /** The context of a new daemon process on the same database. */
    start: (boundary?: BoundaryHook) =>
      ({
        host: { paths, run: createRun({}) },
        member: () => ({ node: { kubernetes: true } }),
        connections: () => ({ kube: async () => kube }),
        runner: createRunner({ journal, log, now: Date.now, ...(boundary === undefined ? {} : { boundary }) }),
        audit,
        log,
      }) as unknown as NodeContext,
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

/** Stops an operation at this point until `release`. Without that, it leaves the journal as a killed process does. */
export function holdAt(step: number, moment: BoundaryMoment) {
  const reached = Promise.withResolvers<void>();
  const released = Promise.withResolvers<void>();
  const boundary: BoundaryHook = async (_operation, index, now) => {
    if (index !== step || now !== moment) return;
    reached.resolve();
    await released.promise;
  };
  return { boundary, reached: reached.promise, release: released.resolve };
}

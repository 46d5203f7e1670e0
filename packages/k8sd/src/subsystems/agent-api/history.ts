import type { GetOperationResponse, OperationStatus } from "@k8sd/api-types";
import type { AuditEntry } from "../../core/node-db/audit.ts";
import { effects, isUnfinished } from "./phase.ts";
import type { AgentUpgrade } from "./store.ts";

type State = "Running" | "Completed" | "Failed";

export interface HistoryEntry {
  readonly operation: string;
  readonly Status: State;
  readonly reason?: string;
  readonly message: string;
  readonly lastExecuted: string;
}

const sentences: Readonly<Record<string, Readonly<Record<State, string>>>> = {
  Install: {
    Running: "The cluster is being installed.",
    Completed: "The cluster was installed.",
    Failed: "The cluster was not installed, and what had been done is undone.",
  },
  Upgrade: {
    Running: "The cluster is being upgraded.",
    Completed: "The cluster was upgraded.",
    Failed: "The cluster was not upgraded.",
  },
  Reset: {
    Running: "The cluster is being removed.",
    Completed: "The cluster was removed.",
    Failed: "The cluster was not removed.",
  },
  Patch: {
    Running: "The cluster is being changed.",
    Completed: "The cluster was changed.",
    Failed: "The cluster was not changed.",
  },
  "Reset Certs": {
    Running: "The certificates are being renewed.",
    Completed: "The certificates were renewed.",
    Failed: "The certificates were not renewed.",
  },
};

function entry(operation: string, state: State, at: string, error?: string): HistoryEntry {
  return {
    operation,
    Status: state,
    message: sentences[operation]?.[state] ?? operation,
    lastExecuted: at,
    ...(error === undefined ? {} : { reason: error }),
  };
}

/** Everything that was done to the cluster on this node, by any client, the oldest first. */
export function historyOf(
  operations: readonly OperationStatus[],
  audit: readonly AuditEntry[],
  upgrade?: AgentUpgrade,
): readonly HistoryEntry[] {
  const newestUpgrade = operations.find(({ kind }) => kind === "upgrade");
  const done = operations.flatMap((operation) => {
    const effect = effects[operation.kind];
    if (effect === undefined) return [];
    const at = operation["finished-at"] ?? operation["started-at"];
    // A removal undoes the installation, which had succeeded nevertheless.
    const removal = operations.find(
      (other) => other.kind === "leave" && other["started-at"] > operation["started-at"] && other["started-at"] <= at,
    );
    if (effect === "Install" && removal !== undefined) return [entry(effect, "Completed", operation["started-at"])];
    // The operation only begins the upgrade, whose state is that of the newest one.
    if (operation.kind === "upgrade" && operation.state === "done" && operation === newestUpgrade) {
      const state = upgrade?.phase === "running" ? "Running" : upgrade?.phase === "done" ? "Completed" : "Failed";
      return [entry(effect, state, at, state === "Failed" ? upgrade?.reason : undefined)];
    }
    if (isUnfinished(operation)) return [entry(effect, "Running", at)];
    return [entry(effect, operation.state === "done" ? "Completed" : "Failed", at, operation.error)];
  });
  const refreshed = audit
    .filter(({ action, outcome }) => action === "certificates.refresh" && outcome !== "begun")
    .map(({ at, outcome }) => {
      const time = new Date(at).toISOString();
      return outcome === "ok" ? entry("Reset Certs", "Completed", time) : entry("Reset Certs", "Failed", time, outcome);
    });
  return [...done, ...refreshed].sort((a, b) => (a.lastExecuted < b.lastExecuted ? -1 : 1));
}

interface Task {
  readonly name: string;
  readonly status: string;
  readonly output: readonly string[];
  readonly milliseconds: string;
}

/** The steps of an operation with everything that they said. A step that failed stays so when it is undone. */
export function tasksOf({ operation: { error }, events }: GetOperationResponse): readonly Task[] {
  const tasks = new Map<number, Task>();
  for (const { step, title, state, note, elapsedMs } of events) {
    const before = tasks.get(step);
    if (before?.status === "failed") continue;
    const said = (before?.output ?? []).filter(isText);
    const more = [note, state === "failed" ? error : undefined].filter((text) => text !== undefined);
    const output = [...said, ...more.filter((text) => !said.includes(text))];
    tasks.set(step, { name: title, status: state, output, milliseconds: String(Math.round(elapsedMs)) });
  }
  return [...tasks.values()];
}

/** False for a count such as `3/33`, of which only the latest matters. */
const isText = (note: string): boolean => !/^\d+\/\d+( |$)/.test(note);

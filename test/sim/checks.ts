import type { LedgerRevision } from "@k8sd/k8sd/core/mesh/replica.ts";
import { type Head, isNewer } from "@k8sd/k8sd/core/mesh/types.ts";
import type { Node, Observer, World } from "./world.ts";

export interface Checks extends Observer {
  readonly violations: readonly string[];
  watch(world: World): void;
  /** Call it before a control plane publishes a revision. */
  published(state: LedgerRevision): void;
  /** Checks what must hold at any time. */
  sample(): void;
  /** Checks what must hold after the faults are over. */
  final(state: LedgerRevision): void;
}

/**
 * Two running nodes that reach each other must correct a wrong "dead" within this time. It allows for a probe of a dead node in a
 * cluster where half of the nodes are dead, and for gossip of the refutation with message loss.
 */
const aliveWithinMs = 10_000;
/** All nodes must know of a dead node within this time. It allows for an unconfirmed suspicion and a probe round of 50 nodes. */
const deadWithinMs = 40_000;
/** The same with a confirmed suspicion, which is the normal case. */
const deadUsuallyWithinMs = 20_000;
/** After a partition, an outdated "dead" may arrive before the leave notice. */
const leftWithinMs = 1_000;

export function createChecks(): Checks {
  const violations: string[] = [];
  const history = new Map<string, LedgerRevision>();
  const newest = new Map<Node, Head>();
  /** When each observer last changed its state of each subject. */
  const changes = new Map<string, number>();
  /** Nodes that left but were declared dead. */
  let wronglyDead: { observer: Node; subject: Node; at: number }[] = [];
  let world: World | undefined;

  const fail = (text: string): void => {
    if (violations.length < 20) violations.push(`${((world?.events.now ?? 0) / 1000).toFixed(1)} s: ${text}`);
  };
  const name = (node: Node): string => `node ${node.index}`;
  const stable = (node: Node): number =>
    node.core === undefined || node.leftSince !== undefined
      ? Number.NEGATIVE_INFINITY
      : (world?.events.now ?? 0) - node.stableSince;

  function checkStates(check: (observer: Node, subject: Node, state: string) => void): void {
    for (const observer of world?.nodes ?? []) {
      if (observer.core === undefined || observer.leftSince !== undefined) continue;
      const view = observer.core.detector.view();
      for (const subject of world?.nodes ?? []) {
        if (subject !== observer) check(observer, subject, view.get(subject.id)?.state ?? "missing");
      }
    }
  }

  return {
    violations,
    watch: (of) => {
      world = of;
    },
    liveness: (observer, change) => {
      const subject = world?.nodes.find(({ id }) => id === change.id);
      if (subject !== undefined) changes.set(`${observer.index} ${subject.index}`, world?.events.now ?? 0);
      if (subject?.leftSince === undefined || change.now !== "dead") return;
      // Counts only if the observer could receive the leave notice.
      if (
        observer.stableSince < subject.leftSince &&
        subject.stableSince < subject.leftSince &&
        observer.side === subject.side
      )
        wronglyDead.push({ observer, subject, at: world?.events.now ?? 0 });
    },
    ledger: (node, head) => {
      const before = newest.get(node);
      if (before !== undefined && !isNewer(head, before)) {
        fail(`replica of ${name(node)} went back from ${show(before)} to ${show(head)}`);
      }
      newest.set(node, head);
      const published = history.get(show(head));
      const entries = node.core?.replica.entries;
      if (published === undefined) fail(`${name(node)} has revision ${show(head)}, which no control plane published`);
      else if (
        entries?.size !== published.records.length ||
        published.records.some(({ key, value }) => entries.get(key)?.value !== value)
      ) {
        fail(`${name(node)} has other records at ${show(head)} than were published`);
      }
    },
    published: (state) => {
      history.set(show(state), state);
    },
    sample: () => {
      const now = world?.events.now ?? 0;
      checkStates((observer, subject, state) => {
        if (observer.side !== subject.side) return;
        const unchangedFor = now - (changes.get(`${observer.index} ${subject.index}`) ?? now);
        if (state === "dead" && Math.min(unchangedFor, stable(observer), stable(subject)) >= aliveWithinMs)
          fail(`${name(subject)} is alive and reachable, but dead for ${name(observer)}`);
        const down = subject.leftSince === undefined ? subject.downSince : undefined;
        if (down === undefined || now - down < deadUsuallyWithinMs || stable(observer) < deadUsuallyWithinMs) return;
        const allowed = now - down < deadWithinMs && (world?.options.loss ?? 0) > 0.05;
        if (state !== "dead" && !allowed) fail(`${name(subject)} is dead, but ${state} for ${name(observer)}`);
      });
      const due = wronglyDead.filter(({ at }) => now - at >= leftWithinMs);
      wronglyDead = wronglyDead.filter(({ at }) => now - at < leftWithinMs);
      for (const { observer, subject } of due) {
        const state = observer.core?.detector.view().get(subject.id)?.state;
        if (state === "dead" && subject.leftSince !== undefined && observer.leftSince === undefined)
          fail(`${name(subject)} has left, but is dead for ${name(observer)}`);
      }
      for (const node of world?.nodes ?? []) {
        const before = newest.get(node);
        if (node.core !== undefined && before !== undefined && isNewer(before, node.core.replica.head))
          fail(`replica of ${name(node)} went back from ${show(before)} to ${show(node.core.replica.head)}`);
      }
    },
    final: (published) => {
      for (const node of world?.nodes ?? []) {
        if (node.core === undefined || node.leftSince !== undefined) continue;
        if (show(node.core.replica.head) !== show(published))
          fail(`${name(node)} is at ${show(node.core.replica.head)}, the ledger is at ${show(published)}`);
      }
      checkStates((observer, subject, state) => {
        const isAlive = subject.core !== undefined && subject.leftSince === undefined;
        if (isAlive && state !== "alive" && state !== "suspect")
          fail(`${name(subject)} is alive and reachable, but ${state} for ${name(observer)}`);
      });
    },
  };
}

function show({ epoch, revision }: Head): string {
  return `${epoch}/${revision}`;
}

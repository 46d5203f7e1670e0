import { errorText, isKind } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { FailoverLevel } from "../../core/config/failover.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { nodes, pods } from "../../core/kube/resources.ts";
import type { Notices } from "../../core/node/notices.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { askEach } from "../../core/peers/ask-each.ts";
import type { Changes } from "./changes.ts";
import { executeStep } from "./execute-step.ts";
import { hasWatchdog } from "./fence/marks.ts";
import { type Case, type Decision, type Facts, planFailover } from "./plan.ts";
import { type RecordDeps, recordDecision } from "./record-decision.ts";
import { areMostMissed, describeVerdict, findDead, type Judged, type Verdict } from "./verdicts.ts";
import type { View } from "./witness.ts";

export interface FailoverDeps<Member extends Judged> extends RecordDeps {
  /** ID of this node. */
  readonly self: string;
  readonly level: () => FailoverLevel;
  readonly members: () => readonly Member[];
  /** The members that the mesh knows to be alive, including this one. */
  readonly alive: () => readonly Member[];
  readonly ownView: () => View;
  readonly askView: (controlPlane: Member, signal: AbortSignal) => Promise<View>;
  /** Reads the ledger, which fails without a quorum. */
  readonly isUpgrading: (signal: AbortSignal) => Promise<boolean>;
  readonly kube: () => Promise<KubeClient>;
  /** Of the level and of this node's view. */
  readonly changes: Changes;
  readonly notices: Pick<Notices, "set">;
  /** Milliseconds of a monotonic clock. */
  readonly elapsed: () => number;
}

const askMs = 1_000;
/** Limits the age of the evidence at a write. */
const runMs = 10_000;
/** By the time since this node's view changed: the others agree within a moment, and the last step follows within two minutes. */
const periods = [
  { untilMs: 5_000, periodMs: 200 },
  { untilMs: 180_000, periodMs: 1_000 },
] as const;
const idlePeriodMs = 10_000;

/** On control planes: moves the Pods of dead nodes. Sends no request while this node holds nothing against another. */
export function failOverNodes<Member extends Judged>(deps: FailoverDeps<Member>): Controller {
  const { self, elapsed, log } = deps;
  const cases = new Map<string, Case>();
  let seen = { view: "", at: 0 };

  const note = (reason: string, problems: readonly string[]): void =>
    deps.notices.set(
      "Failover",
      problems.length === 0 ? undefined : { reason, message: problems.join("; "), harmless: true },
    );

  function hold(why: string): void {
    // The grace period starts again afterwards, because nodes return one after the other.
    cases.clear();
    note("OnHold", [`no Pods leave dead nodes, because ${why}`]);
  }

  async function askOthers(signal: AbortSignal): Promise<readonly (readonly [string, View])[]> {
    const others = deps.alive().filter(({ id, role }) => id !== self && role === "control-plane");
    const asked = await askEach(others, deps.askView, signal, askMs);
    return asked.flatMap(({ peer, answer }) => (answer === undefined ? [] : [[peer.id, answer] as const]));
  }

  async function run(level: Facts["level"], signal: AbortSignal, stop: AbortSignal): Promise<void> {
    const others = await askOthers(signal);
    const [members, own] = [deps.members(), deps.ownView()];
    if (areMostMissed(members, deps.alive())) return hold("more than half of the nodes do not respond to this one");
    const verdicts = findDead(members, new Map([[self, own], ...others])).filter(({ id }) => own.has(id));
    if (verdicts.length > 0 && (await deps.isUpgrading(signal))) return hold("an upgrade is running");
    const told = await Promise.all(
      verdicts.map((verdict) =>
        failOver(verdict, level, signal, stop).catch((error: unknown) => {
          if (isKind(error, "not-found")) return [];
          return [`cannot move the Pods of ${verdict.name}: ${errorText(error)}`];
        }),
      ),
    );
    const disputed = members
      .filter(
        ({ id, state }) => state === "active" && own.get(id) === "silent" && !verdicts.some((each) => each.id === id),
      )
      .map(
        ({ name }) => `${name} does not respond, but its Pods stay, because no majority of the control planes agrees`,
      );
    note("NodeDead", [...told.flat(), ...disputed]);
  }

  /** @returns what the status says about the node */
  async function failOver(
    verdict: Verdict,
    level: Facts["level"],
    signal: AbortSignal,
    stop: AbortSignal,
  ): Promise<readonly string[]> {
    const { id, name } = verdict;
    const kube = await deps.kube();
    const { items } = await kube.list(pods, { fieldSelector: `spec.nodeName=${name}`, signal });
    const node = await kube.get(nodes, { name }, { signal });
    const facts = { level, verdict, node, pods: items, now: elapsed() };
    const { state, steps, remember } = planFailover(facts, cases.get(id));
    cases.set(id, remember);
    const evidence = describeVerdict(verdict);
    const failures: unknown[] = [];
    for (const step of steps) {
      const { changed, errors } = await executeStep(step, { kube, node, now: deps.now(), signal });
      failures.push(...errors);
      const decided = { kind: step.kind, node, pods: "pods" in step ? changed : [], evidence };
      if (changed.length > 0) void recordDecision(decided, kube, deps, stop);
      // The Node has changed, perhaps because its kubelet is back.
      else if (step.kind === "mark-node") break;
    }
    if (failures.length > 0) throw failures[0];
    return state === "spared" ? [] : [`${evidence}. ${consequence(state, facts)}`];
  }

  return {
    name: "fail-over-nodes",
    reconcile: async (stop) => {
      using next = deps.changes.next();
      const level = deps.level();
      const own: View = level === "off" ? new Map() : deps.ownView();
      for (const id of cases.keys()) if (!own.has(id)) cases.delete(id);
      if (level === "off" || own.size === 0) {
        note("", []);
        seen = { view: "", at: 0 };
        await next.wait(Number.POSITIVE_INFINITY, stop);
        return 0;
      }
      const view = [...own].join();
      if (view !== seen.view) seen = { view, at: elapsed() };
      // The loop's own retries back off for too long.
      await run(level, withDeadline(stop, runMs), stop).catch((error: unknown) => {
        log.debug({ error: errorText(error) }, "Cannot look for dead nodes");
        note("OnHold", [`no Pods leave dead nodes, because the datastore does not respond: ${errorText(error)}`]);
      });
      await next.wait(periods.find(({ untilMs }) => elapsed() - seen.at < untilMs)?.periodMs ?? idlePeriodMs, stop);
      return 0;
    },
  };
}

function consequence(state: Decision["state"], { level, node }: Facts): string {
  if (state === "fenced") return "It is fenced, and its Pods start elsewhere";
  if (level === "fenced" && hasWatchdog(node)) return "Its Pods move when it is fenced, those without state earlier";
  const why = level === "fenced" ? "it has no watchdog" : "failover is not 'fenced'";
  return `Its Pods without state move. StatefulSets and attached volumes stay, because ${why}`;
}

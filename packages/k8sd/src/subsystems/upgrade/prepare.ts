import type { NodeTurn, Release, ReleaseReport } from "../../core/ledger/upgrade-records.ts";
import type { Contact } from "../../core/mesh/contact.ts";
import type { KnownMember } from "../../core/peers/roster.ts";
import {
  compareReleases,
  findVersionObstacle,
  isSameRelease,
  type Obstacle,
  releaseText,
} from "./checks/compare-versions.ts";

/** A member with what is known of it. */
export interface Candidate extends Pick<KnownMember, "id" | "name" | "role"> {
  readonly contact: Contact;
  /** Undefined when the node has not reported yet. */
  readonly report: ReleaseReport | undefined;
}

export interface PlannedTurn extends NodeTurn {
  /** The release that it has now. */
  readonly from: Release;
}

export interface PreparedUpgrade {
  /** Undefined when no release waits on any node. */
  readonly to: Release | undefined;
  readonly nodes: readonly PlannedTurn[];
  /** Everything that is in the way, on all nodes. */
  readonly problems: readonly Obstacle[];
}

const forSnaps = "For a snap, run 'sudo /snap/k8s/current/install.sh --stage FILE'.";

const newest = (releases: readonly Release[]): Release | undefined =>
  releases.toSorted((a, b) => compareReleases(b, a))[0];

/** The control planes decide the release. Without one waiting there, workers catch up with them. */
function findTarget(candidates: readonly Candidate[]): Release | undefined {
  const planes = candidates.flatMap(({ role, report }) => (role === "control-plane" && report ? [report] : []));
  const running = newest(planes.flatMap(({ current }) => current ?? []));
  const waiting = candidates.flatMap(({ report }) => report?.next ?? []);
  return (
    newest(planes.flatMap(({ next }) => next ?? [])) ??
    newest(waiting.filter((release) => running !== undefined && compareReleases(release, running) <= 0))
  );
}

/** Plans the upgrade to the newest release that waits on a control plane. */
export function prepareUpgrade(candidates: readonly Candidate[]): PreparedUpgrade {
  const to = findTarget(candidates);
  if (to === undefined) {
    const ahead = candidates.flatMap(({ name, report }) => (report?.next === undefined ? [] : [name]));
    const reason =
      ahead.length === 0
        ? "no other release waits on any node"
        : `a newer release waits on ${ahead.join(", ")}, but on no control plane`;
    const remedy = `Run 'sudo ./install.sh --stage' of the new release on every node. ${forSnaps}`;
    return { to, nodes: [], problems: [{ reason, remedy }] };
  }
  const ordered = candidates.toSorted((a, b) => a.role.localeCompare(b.role) || a.name.localeCompare(b.name));
  const checked = ordered.map((candidate) => checkNode(candidate, to));
  return {
    to,
    nodes: checked.flatMap(({ turn }) => turn ?? []),
    problems: [...checked.flatMap(({ problems }) => problems), ...reportedProblems(ordered, to)],
  };
}

interface CheckedNode {
  /** Undefined for a node that does not change. */
  readonly turn?: PlannedTurn;
  readonly problems: readonly Obstacle[];
}

function checkNode({ id, name, role, contact, report }: Candidate, to: Release): CheckedNode {
  const refused = (reason: string, remedy: string): CheckedNode => ({
    problems: [{ reason: `${name} ${reason}`, remedy }],
  });
  if (typeof contact !== "string") {
    return refused(`has been silent since ${contact.silentSince}`, `Start it, or run 'k8s remove-node ${name}'.`);
  }
  if (report === undefined) {
    return refused(
      "has not reported its release",
      "Wait a minute. If its k8sd is older than this one, upgrade it by hand.",
    );
  }
  const { current, next, unready } = report;
  if (current === undefined) {
    return refused(
      "has no package that 'k8s upgrade' can replace",
      "Upgrade it in the way it was installed, a snap with 'sudo snap refresh k8s'.",
    );
  }
  if (next === undefined || !isSameRelease(next, to)) {
    if (isSameRelease(current, to)) return { problems: unreadyProblem(name, unready) };
    return refused(
      `does not have ${releaseText(to)}`,
      `Run 'sudo ./install.sh --stage' of this release there. ${forSnaps}`,
    );
  }
  const obstacle = findVersionObstacle(name, role, current, next);
  return {
    turn: { id, name, role, revision: next.revision, state: "waiting", from: current },
    problems: [...(obstacle === undefined ? [] : [obstacle]), ...unreadyProblem(name, unready)],
  };
}

/** What nodes found in the release. Control planes find the same in what they share. */
function reportedProblems(candidates: readonly Candidate[], to: Release): readonly Obstacle[] {
  const found = new Map<string, Obstacle & { readonly names: readonly string[] }>();
  for (const { name, report } of candidates) {
    if (report?.next === undefined || !isSameRelease(report.next, to)) continue;
    for (const { reason, remedy } of report.problems) {
      const key = `${reason}\n${remedy}`;
      found.set(key, { reason, remedy, names: [...(found.get(key)?.names ?? []), name] });
    }
  }
  return [...found.values()].map(({ names, reason, remedy }) => ({ reason: `${names.join(", ")}: ${reason}`, remedy }));
}

const unreadyProblem = (name: string, unready: string): readonly Obstacle[] =>
  unready === "" ? [] : [{ reason: `${name} is not ready: ${unready}`, remedy: "See 'k8s status' there." }];

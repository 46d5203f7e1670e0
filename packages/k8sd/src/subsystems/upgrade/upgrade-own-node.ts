import type { UpgradeReport, UpgradeReportResponse } from "@k8sd/api-types";
import { errorText } from "@k8sd/lib/app-error.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { compareReleases, type Obstacle } from "./checks/compare-versions.ts";
import type { InstalledRelease, Releases } from "./checks/releases.ts";

export interface UpgradeTurnDeps {
  readonly releases: Releases;
  /** Why the waiting release would not work on this node. */
  readonly findProblems: (release: InstalledRelease, signal: AbortSignal) => Promise<readonly Obstacle[]>;
  /** Why the node is not ready; "" when it is. */
  readonly unready: (signal: AbortSignal) => Promise<string>;
  /** Tells a control plane. */
  readonly report: (report: UpgradeReport, signal: AbortSignal) => Promise<UpgradeReportResponse>;
  /** True while an operation changes the node. */
  readonly isBusy: () => boolean;
}

/** While the cluster is upgraded. */
const activeMs = 2_000;
/** How often it looks for a new release on this machine. */
const lookMs = 5_000;
/** Between two reports while nothing changes. */
const idleMs = 60_000;
/** The node may become ready or not while a release waits. */
const waitingMs = 10_000;

/** Tells the cluster which releases this node has, and installs the waiting one when it is the node's turn. */
export function upgradeOwnNode(deps: UpgradeTurnDeps): Controller {
  const { releases } = deps;
  let last: { readonly releases: string; readonly until: number } | undefined;

  /** @returns how the turn ended; undefined while it lasts */
  async function takeTurn(
    { upgrade, revision }: NonNullable<UpgradeReportResponse["turn"]>,
    signal: AbortSignal,
  ): Promise<UpgradeReport["outcome"]> {
    const state = await releases.installation(upgrade, signal);
    if (state === "running") return undefined;
    if (state !== "none") return { upgrade, failure: state.failure };
    const { current, next } = await releases.read(signal);
    // The installer deletes the release before at its end, and can be repeated after an interruption. A newer one was staged since.
    const isDone = next === undefined || (current !== undefined && compareReleases(next, current) > 0);
    if (current?.revision === revision && isDone) return { upgrade };
    // An installed snap also waits until its installer has ended.
    const release = [next, current].find((each) => each?.revision === revision);
    if (release === undefined) return { upgrade, failure: `the release ${revision} is not on this node any more` };
    if (!deps.isBusy()) await releases.install(release, upgrade, signal);
    return undefined;
  }

  /** A failed check is in the way too, and is repeated. */
  async function findProblems(next: InstalledRelease, signal: AbortSignal): Promise<readonly Obstacle[]> {
    try {
      return await deps.findProblems(next, signal);
    } catch (error) {
      signal.throwIfAborted();
      return [{ reason: `the release cannot be checked: ${errorText(error)}`, remedy: "See the log of k8sd there." }];
    }
  }

  return {
    name: "upgrade-own-node",
    reconcile: async (signal) => {
      const { current, next } = await releases.read(signal);
      const found = JSON.stringify([current, next]);
      if (last?.releases === found && performance.now() < last.until) return lookMs;
      // During an installation, the other release is the one before.
      const isLater = next !== undefined && (current === undefined || compareReleases(next, current) >= 0);
      const problems = isLater ? await findProblems(next, signal) : [];
      const report: UpgradeReport = {
        ...(current === undefined ? {} : { current: wireRelease(current) }),
        ...(next === undefined ? {} : { next: wireRelease(next) }),
        problems: problems.map(({ reason, remedy }) => ({ reason, remedy })),
        unready: await deps.unready(signal),
      };
      const { active, turn } = await deps.report(report, signal);
      const outcome = turn && (await takeTurn(turn, signal));
      if (outcome !== undefined) await deps.report({ ...report, outcome }, signal);
      if (outcome !== undefined) await releases.forget(outcome.upgrade, signal);
      if (active) {
        last = undefined;
        return activeMs;
      }
      last = { releases: found, until: performance.now() + (next === undefined ? idleMs : waitingMs) };
      return lookMs;
    },
  };
}

function wireRelease({ revision, k8sd, kubernetes }: InstalledRelease) {
  return { revision, k8sd, ...(kubernetes === undefined ? {} : { kubernetes }) };
}

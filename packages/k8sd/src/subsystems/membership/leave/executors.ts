import { rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { namesIn } from "@k8sd/lib/read-file.ts";
import { poll, withDeadline } from "@k8sd/lib/wait.ts";
import { removeKeepalived } from "../../../core/components/keepalived.ts";
import { annotation, annotationFlag } from "../../../core/config/annotations.ts";
import type { Paths } from "../../../core/host/paths.ts";
import { contentOf } from "../../../core/host/remove-tree.ts";
import type { MemberRuntime, NodeContext } from "../../../core/node/context.ts";
import { removeDeletable } from "../../../core/node/create-files.ts";
import { type LocalNode, serviceStages } from "../../../core/node/record.ts";
import { withPathsOf } from "../../../core/node/spec.ts";
import type { Executors, StepContext } from "../../../core/operations/plan.ts";
import type { Runner } from "../../../core/operations/runner.ts";
import type { PeerClient } from "../../../core/peers/client.ts";
import type { Roster } from "../../../core/peers/roster.ts";
import { cleanAfter } from "../../cleanup/remove-leftovers.ts";
import { removeData } from "../../datastore/migrate/new-datastore.ts";
import type { LeaveInput, LeaveStep } from "./plan.ts";

export interface LeaveDeps extends Pick<NodeContext, "host" | "log" | "identity" | "notices"> {
  readonly roster: Pick<Roster, "replace">;
  readonly runner: Pick<Runner, "undoCompleted">;
  readonly forgetCluster: () => Promise<void>;
  /** Connects to another control plane. */
  readonly controlPlane: () => Promise<PeerClient>;
  /** Records in the ledger that this node is leaving; with force regardless of the other members. */
  readonly announce: (how: { readonly force: boolean }, signal: AbortSignal) => Promise<void>;
  readonly runtime: Pick<MemberRuntime, "pause" | "close">;
}

/** Time to reach a cluster that may not exist any more. */
const tellMs = 10_000;
const membershipIntervalMs = 500;
/** The caller's timeout usually ends the wait earlier. */
const removalMs = 3_600_000;
/** A working cluster removes an etcd member within seconds. */
const voteMs = 30_000;

export function createLeaveExecutors(
  deps: LeaveDeps,
  waits: { readonly voteMs: number } = { voteMs },
): Executors<LeaveStep, LeaveInput, undefined> {
  const { host, identity } = deps;

  async function awaitRemoval(deadlineMs: number, signal: AbortSignal): Promise<void> {
    const link = await deps.controlPlane();
    const isOut = async (deadline: AbortSignal): Promise<true | undefined> => {
      const { state } = await link.membership(deadline);
      // An unknown node has been removed as well.
      return state === "removed" || state === "unknown" || undefined;
    };
    await poll(isOut, {
      what: "see this node removed",
      deadlineMs,
      intervalMs: membershipIntervalMs,
      signal,
      remedy: "See the log of k8sd on the control planes, or leave without them with 'k8s leave --force'.",
    });
  }

  /** This node's etcd keeps voting until the cluster has removed it, because one of two members alone has no quorum. */
  async function tellByForce(context: StepContext): Promise<void> {
    const { signal } = context;
    const report = (note: string, error: unknown): void => {
      signal.throwIfAborted();
      context.progress({ done: 0, of: 1, note: `${note}: ${errorText(error)}` });
      deps.log.warn({ error: errorText(error) }, note);
    };
    try {
      await deps.announce({ force: true }, withDeadline(signal, tellMs));
    } catch (error) {
      return report("the cluster could not be informed", error);
    }
    if (identity.read()?.node.spec.datastore.engine !== "etcd") return;
    await awaitRemoval(waits.voteMs, signal).catch((error: unknown) => {
      report("the cluster has not removed this node; if it has no quorum now, run 'k8s recover' there", error);
    });
  }

  /** Undoes the bootstrap or join of this node. */
  async function undoSetup(context: StepContext): Promise<void> {
    const reason = new AppError("cancelled", "cannot stay in the cluster: this node has left it");
    const clean = await deps.runner.undoCompleted(["bootstrap", "join"], reason, {
      signal: context.signal,
      onEvent: ({ step, of, title, state }) => {
        if (state === "undoing") context.progress({ done: of - step, of, note: title });
      },
    });
    if (!clean)
      throw new AppError(
        "unavailable",
        "cannot remove everything that the node has set up; the log of k8sd lists the rest",
      );
  }

  return {
    "tell-cluster": {
      run: async (_step, context) => {
        if (context.input.cluster === "asks") return deps.announce({ force: false }, context.signal);
        await tellByForce(context);
      },
    },

    "await-removal": {
      run: (_step, context) => awaitRemoval(removalMs, context.signal),
    },

    "stop-services": {
      run: async (_step, context) => {
        const { signal } = context;
        await deps.runtime.pause();
        await deps.runtime.close();
        // Also when the services stay: the other control planes no longer count this one as a peer.
        await removeKeepalived(host, signal);
        const self = identity.read()?.node;
        if (self === undefined || keepsServices(self)) return;
        const services = serviceStages(self).flat().toReversed();
        for (const [index, name] of services.entries()) {
          context.progress({ done: index, of: services.length, note: name });
          await host.services.stop(name, signal);
          await cleanAfter(name, withPathsOf(self, host), signal);
          await host.services.remove(name, signal);
        }
      },
    },

    "take-back": {
      run: async (_step, context) => {
        const self = identity.read()?.node;
        if (self === undefined || !keepsServices(self)) await undoSetup(context);
        if (self?.spec.role === "control-plane" && !keepsServices(self)) {
          await removeDeletable(removeData(self.spec, host));
        }
        const left = await filledDirectories(
          self?.spec.paths ?? host.paths,
          self?.config["local-storage"]["local-path"],
        );
        if (left.length > 0) context.add({ left });
      },
    },

    "forget-cluster": {
      run: async (_step, context) => {
        // The seal key of the old cluster is useless in the next one.
        await rm(host.paths.sealKey, { force: true });
        deps.roster.replace([]);
        await deps.forgetCluster();
        context.commit(() => identity.clear());
        // The controllers that found them have stopped and cannot take them back.
        deps.notices.clear();
      },
    },
  };
}

/** Directories of a node that still have files: those of users and other tools, or those that cannot be deleted. */
async function filledDirectories(paths: Paths, volumes = paths.rawfileStorage): Promise<readonly string[]> {
  const { containerd, datastore, etcd, kubeletRoot, pki, podLogs } = paths;
  const shared = [paths.kubernetes, paths.confD, containerd.configDir, paths.cniConf, paths.cniBin];
  const own = [containerd.rootDir, kubeletRoot, datastore, etcd, pki, podLogs, paths.auditLogs];
  const all = [...new Set([...own, ...shared, volumes, paths.snapshots])];
  const found = await Promise.all(all.map(hasContent));
  const backups = (await namesIn(dirname(datastore)).catch(() => [])).filter((name) =>
    name.startsWith(`${basename(datastore)}.before-`),
  );
  return [...all.filter((_path, index) => found[index]), ...backups.map((name) => join(dirname(datastore), name))];
}

/** A directory that a broken disk does not show counts as filled. */
async function hasContent(path: string): Promise<boolean> {
  return contentOf(path).then(
    (names) => names.length > 0,
    () => true,
  );
}

/** With this annotation, the machines' manager deletes them as a whole. */
function keepsServices({ config }: LocalNode): boolean {
  return annotationFlag(config, annotation.skipStopServicesOnRemove);
}

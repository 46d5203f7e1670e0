import type { ClusterStatus } from "@k8sd/api-types";
import type { Command } from "commander";
import type { Client } from "../client/client.ts";
import {
  type CommonOptions,
  openDaemonSession,
  refuseUnreachable,
  requireLocalNode,
} from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

interface Options extends CommonOptions {
  readonly waitReady?: boolean;
  readonly nodes?: boolean;
  readonly watch?: boolean;
}

const pollEveryMs = 1_000;

export function statusCommand(deps: CliDeps): Command {
  const command = subcommand("status", "Retrieve the current status of the cluster", deps)
    .option("--wait-ready", "wait until at least one cluster node is ready")
    .option("--nodes", "also list all nodes with their role, state and last contact")
    .option("--watch", "keep showing the cluster, its problems first, until Ctrl-C");
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async ({ waitReady = false, nodes = false, watch = false, ...options }: Options) => {
    if (watch) {
      if (waitReady || nodes || (options.outputFormat || "plain") !== "plain") {
        throw new CliError("Error: --watch can only be combined with --timeout.\n");
      }
      const hasTimeout = command.getOptionValueSource("timeout") === "cli";
      return watchStatus(command, deps, hasTimeout ? options.timeout : undefined);
    }
    // With --wait-ready, the daemon may still have to start.
    const patience = waitReady ? { patienceMs: options.timeout / 1e6 } : {};
    const { client, signal, print } = await openDaemonSession(command, deps, options, patience);
    const answer = (waitReady ? readyStatus(client, signal) : clusterStatus(client, signal)).catch(
      failing("Failed to retrieve the cluster status."),
    );
    // Loads while the daemon answers.
    setImmediate(() => void import("../format/cluster-status.ts"));
    const status = await answer;
    const { clusterStatusOutput } = await import("../format/cluster-status.ts");
    await print(clusterStatusOutput(status, { nodes }));
  });
}

/** @param timeout nanoseconds; undefined to watch until Ctrl-C */
async function watchStatus(command: Command, deps: CliDeps, timeout: number | undefined): Promise<void> {
  const [{ openFeed }, { watchCluster }, { deadline }] = await Promise.all([
    import("../dashboard/open-feed.ts"),
    import("../dashboard/watch.ts"),
    import("../client/client.ts"),
  ]);
  const feed = await openFeed(command, deps);
  const stop = new AbortController();
  const forget = deps.onInterrupt(() => stop.abort());
  await watchCluster(
    feed,
    deps,
    timeout === undefined ? stop.signal : AbortSignal.any([stop.signal, deadline(timeout)]),
  );
  forget();
  // Questions that k8sd does not answer would keep the program running.
  deps.exit(0);
}

/** Asks for the node only after a failure, because each request takes a part of the command's time. */
async function clusterStatus(client: Client, signal: AbortSignal): Promise<ClusterStatus> {
  try {
    return await readStatus(client, signal);
  } catch (error) {
    await refuseUnreachable(error);
    await requireLocalNode(client, signal);
    throw error;
  }
}

async function readStatus(client: Client, signal: AbortSignal): Promise<ClusterStatus> {
  return (await client.call("nodeView", { signal })).status;
}

/** Polls until the cluster is ready, also after errors of the daemon. An invalid request fails at once. */
async function readyStatus(client: Client, signal: AbortSignal): Promise<ClusterStatus> {
  const { pause } = await import("../client/client.ts");
  const { QueryError } = await import("../client/errors.ts");
  await requireLocalNode(client, signal);
  let last = "";
  for (;;) {
    try {
      const status = await readStatus(client, signal);
      if (status.ready) return status;
      last = notReadyReasons(status);
      await pause(pollEveryMs, signal);
    } catch (error) {
      if (signal.aborted) throw new Error(`the cluster is not ready: ${last === "" ? signal.reason.message : last}`);
      if (error instanceof QueryError && error.code !== undefined && error.code < 500) throw error;
      last = error instanceof Error ? error.message : String(error);
      await pause(pollEveryMs, signal).catch(() => {
        // The next call fails because of the deadline and reports the last reason.
      });
    }
  }
}

function notReadyReasons(status: ClusterStatus): string {
  const missing = (status.conditions ?? []).filter((each) => !each.ok && !each.harmless && !each["caused-by"]);
  return missing.map(({ name, reason, message }) => `${name}: ${message || reason}`).join("; ");
}

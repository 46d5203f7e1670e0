import type { ClusterStatus } from "@k8sd/api-types";
import type { Command } from "commander";
import { connect } from "../session/daemon-session.ts";
import { CliError, messageOf } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand, timeoutFlag } from "../terminal/usage.ts";

const pollEveryMs = 1_000;

/** Returns why Pods have to wait; undefined when they need not. */
type Obstacle = (status: ClusterStatus) => string | undefined;

/** Called by the scripts of test suites. */
export function waitForCommand(deps: CliDeps): Command {
  const command = subcommand("x-wait-for", "Wait for a part of the cluster to be ready", deps).usage("[command]");
  command.addCommand(partCommand("dns", "DNS", dnsObstacle, deps));
  command.addCommand(partCommand("network", "network", networkObstacle, deps));
  return command;
}

function partCommand(name: string, title: string, obstacle: Obstacle, deps: CliDeps): Command {
  const command = subcommand(name, `Wait for ${title} to be ready`, deps);
  timeoutFlag(command, "5m");
  return command.action(async ({ timeout }: { readonly timeout: number }) => {
    const client = await connect(command, deps);
    const { deadline, pause } = await import("../client/client.ts");
    const signal = deadline(timeout);
    for (;;) {
      const reason = await client.call("nodeView", { signal }).then(
        ({ status }) => obstacle(status),
        (error: unknown) => messageOf(error),
      );
      if (reason === undefined) return;
      deps.printError(`${title} not ready yet: ${reason}\n`);
      if (signal.aborted) throw new CliError(`Error: ${title} did not become ready in time.\n`);
      await pause(pollEveryMs, signal).catch(() => {
        // The next round reports the last reason and ends.
      });
    }
  });
}

function dnsObstacle({ dns }: ClusterStatus): string | undefined {
  return dns.enabled ? undefined : dns.message || "it is not deployed";
}

/** Conditions that say whether Pods of this node have a network. */
const networkConditions = ["NodeReady", "PodNetworkReady", "PodsForwarded"];

function networkObstacle({ network, conditions = [] }: ClusterStatus): string | undefined {
  if (!network.enabled) return network.message || "it is not deployed";
  const missing = conditions.find(({ name, ok }) => !ok && networkConditions.includes(name));
  return missing && (missing.message || missing.reason);
}

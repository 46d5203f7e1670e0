import type { Command } from "commander";
import { connect, requireRoot } from "../session/daemon-session.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { describeCluster } from "./describe-cluster.ts";
import { createFeed, type Feed } from "./feed.ts";
import { createGatherer } from "./gather.ts";

const viewEveryMs = 2_000;

/** Views of this machine's cluster. They also tell when k8sd does not run. @throws CliError without root permissions */
export async function openFeed(command: Command, deps: CliDeps): Promise<Feed> {
  requireRoot(deps);
  const gatherer = createGatherer(await connect(command, deps, 0), { hostname: deps.hostname, now: Date.now });
  return createFeed(async () => describeCluster(await gatherer.gather()), viewEveryMs);
}

import type { UserFacingClusterConfig } from "@k8sd/api-types";
import { second } from "@k8sd/lib/duration.ts";
import type { Command } from "commander";
import { connect, findLocalNode } from "../session/daemon-session.ts";
import { CliError, messageOf } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { createSnapctl, type Snapctl } from "../terminal/snapctl.ts";
import { subcommand, timeoutFlag } from "../terminal/usage.ts";

const apiVersion = "1.30";
/** The sections that snapd knows. */
const sections = ["dns", "network", "local-storage", "load-balancer", "ingress", "gateway"] as const;

/** Who has the newer configuration: nobody cares (none), the cluster (k8sd), or the settings of the snap (snapd). */
type Orb = "none" | "k8sd" | "snapd";

/** Called by hooks of the snap. */
export function snapdConfigCommand(deps: CliDeps): Command {
  const command = subcommand("x-snapd-config", "Manage snapd configuration", deps).usage("[command]");
  command.addCommand(disableCommand(deps));
  command.addCommand(reconcileCommand(deps));
  return command;
}

function disableCommand(deps: CliDeps): Command {
  return subcommand("disable", "Keep the settings of the snap apart from the cluster's", deps).action(async () => {
    const snapctl = createSnapctl(deps.env, 60 * second);
    await writeOrb(snapctl, "none")
      .then(() => snapctl(["unset", ...sections]))
      .catch(failing("failed to disable snapd configuration"));
  });
}

function reconcileCommand(deps: CliDeps): Command {
  const command = subcommand("reconcile", "Bring the settings of the snap and of the cluster together", deps);
  timeoutFlag(command, "1m");
  return command.action(async ({ timeout }: { readonly timeout: number }) => {
    const warn = (text: string): void => deps.printError(`Warning: ${text}\n`);
    const snapctl = createSnapctl(deps.env, timeout);
    const orb = await readOrb(snapctl).catch(failing("failed to read snapd configuration"));
    if (orb === undefined) {
      warn('meta is not {"orb": "none", "k8sd" or "snapd", "apiVersion": "1.30"}, and is set to "none"');
      return writeOrb(snapctl, "none");
    }
    if (orb === "none") return warn("meta.orb is none, do not do anything");
    const client = await connect(command, deps);
    const { deadline } = await import("../client/client.ts");
    const signal = deadline(timeout);
    const node = await findLocalNode(client, signal);
    if (node === undefined) return warn("the node is not part of a cluster, do not do anything");
    if (node.status["cluster-role"] === "worker") return warn("this node is a worker, do not do anything");
    if (orb === "k8sd") {
      const { status } = await client.call("clusterConfig", { signal });
      const values = sections.map((name) => `${name}=${JSON.stringify(status[name] ?? {})}`);
      await snapctl(["set", ...values]).catch(failing("failed to update snapd state"));
    } else {
      const config = JSON.parse(await snapctl(["get", "-d", ...sections])) as UserFacingClusterConfig;
      await client
        .call("updateClusterConfig", { body: { config, timeout }, signal })
        .catch(failing("failed to update k8sd state"));
    }
    await writeOrb(snapctl, "snapd").catch(failing("failed to set snapd configuration"));
  });
}

/** Undefined when the setting is unknown. */
async function readOrb(snapctl: Snapctl): Promise<Orb | undefined> {
  const { meta = {} } = JSON.parse((await snapctl(["get", "-d", "meta"])) || "{}") as {
    readonly meta?: { readonly orb?: unknown; readonly apiVersion?: unknown };
  };
  const { orb = "none", apiVersion: version = apiVersion } = meta;
  if (version !== apiVersion) return undefined;
  return orb === "none" || orb === "k8sd" || orb === "snapd" ? orb : undefined;
}

async function writeOrb(snapctl: Snapctl, orb: Orb): Promise<void> {
  await snapctl(["set", `meta=${JSON.stringify({ apiVersion, orb })}`]);
}

const failing = (what: string) => (error: unknown) => {
  throw new CliError(`Error: ${what}: ${messageOf(error)}\n`);
};

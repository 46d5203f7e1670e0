import type { UserFacingClusterConfig } from "@k8sd/api-types";
import type { Command } from "commander";
import type { Output } from "../format/output.ts";
import { renamedAddons } from "../microk8s/addons.ts";
import { openSession, requireRoot } from "../session/daemon-session.ts";
import { type ChangeOptions, changeConfig, changeFlags } from "../session/send-config-change.ts";
import { CliError } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand } from "../terminal/usage.ts";

const listed = ["network", "dns", "gateway", "ingress", "local-storage", "load-balancer"] as const;
const features = [...listed, "metrics-server"] as const;
type Feature = (typeof features)[number];

interface Choice {
  readonly feature: Feature;
  /** Addresses for Services, from `metallb:ADDRESSES` as in MicroK8s. */
  readonly cidrs?: readonly string[];
}

export function enableCommand(deps: CliDeps): Command {
  return featureCommand(deps, "enable", {
    description: "Enable core cluster features",
    doing: (names) => `Enabling ${names} on the cluster.`,
    failure: (names) => `Failed to enable ${names} on the cluster.`,
    // The network feature replaces kube-proxy.
    change: ({ feature, ...settings }) => ({
      [feature]: { enabled: true, ...(feature === "network" ? { "kube-proxy-enabled": false } : {}), ...settings },
    }),
  });
}

export function disableCommand(deps: CliDeps): Command {
  return featureCommand(deps, "disable", {
    description: "Disable core cluster features",
    doing: (names) => `Disabling ${names} from the cluster.`,
    failure: (names) => `Failed to disable ${names} from the cluster.`,
    change: ({ feature }) => ({ [feature]: { enabled: false } }),
  })
    .option("--purge", "also delete your objects of the features' types, such as HTTPRoutes, after listing them")
    .option("--yes", "do not ask before --purge deletes objects");
}

interface Options extends ChangeOptions {
  readonly purge?: boolean;
  readonly yes?: boolean;
}

interface Switch {
  readonly description: string;
  doing(names: string): string;
  failure(names: string): string;
  change(choice: Choice): UserFacingClusterConfig;
}

function featureCommand(deps: CliDeps, name: "enable" | "disable", { description, doing, failure, change }: Switch) {
  const command = subcommand(name, description, deps).argument("<feature...>", listed.join(", "));
  return changeFlags(command).action(async (args: readonly string[], given: Options) => {
    const { dryRun = false, purge = false, yes = false, ...options } = given;
    requireRoot(deps);
    const choices = args.map((text) => choiceOf(name, text));
    const chosen = choices.map(({ feature }) => feature);
    // In a session of its own, because the timeout must not run while a person reads the question.
    const deleteObjects = purge
      ? await (await import("../session/purge.ts")).planPurge(
          await openSession(command, deps, options),
          { features: chosen, asks: !yes && !dryRun },
          deps,
        )
      : undefined;
    const session = await openSession(command, deps, options, { operation: true });
    const names = chosen.join(", ");
    if (!dryRun) deps.printError(`${doing(names)} This may take a few seconds, please wait.\n`);
    await changeConfig(
      session,
      {
        config: Object.assign({}, ...choices.map(change)),
        dryRun,
        failure: failure(names),
        done: doneOutput(chosen, `${name}d`),
      },
      deps,
    );
    if (!dryRun) await deleteObjects?.(session);
  });
}

function choiceOf(name: "enable" | "disable", text: string): Choice {
  const feature = features.find((known) => known === text);
  if (feature !== undefined) return { feature };
  const [, addon = text, addresses] = /^(metallb):(.+)$/.exec(text) ?? [];
  const renamed = Object.entries(renamedAddons).find(([known]) => known === addon);
  if (renamed !== undefined)
    return { feature: renamed[1], ...(addresses === undefined ? {} : { cidrs: addresses.split(",") }) };
  const remedy = text === "rook-ceph" ? "Install ceph-csi, then run 'k8s connect-external-ceph'.\n" : "";
  throw new CliError(`Error: Cannot ${name} ${JSON.stringify(text)}, must be one of: ${listed.join(", ")}\n${remedy}`);
}

function doneOutput(chosen: readonly Feature[], done: string): Output {
  const value = () => ({ features: chosen });
  return { plain: () => `${chosen.join(", ")} ${done}.\n`, json: value, yaml: value };
}

import type { AddonStatus } from "@k8sd/api-types";
import type { Command } from "commander";
import type { AddonFlags } from "../input/addon-source.ts";
import { type CommonOptions, type DaemonSession, openSession } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

const pollEveryMs = 500;

interface ChangeOptions extends CommonOptions {
  readonly wait: boolean;
}

export function addonCommand(deps: CliDeps): Command {
  const command = subcommand("addon", "Keep manifests and Helm charts deployed", deps).usage("[command]");
  command.addCommand(applyCommand(deps));
  command.addCommand(listCommand(deps));
  command.addCommand(removeCommand(deps));
  return command;
}

const collect = (value: string, earlier: readonly string[] = []): readonly string[] => [...earlier, value];

function applyCommand(deps: CliDeps): Command {
  const command = subcommand("apply", "Store an add-on, and wait until it is ready", deps)
    .argument("<name>", "name of the add-on, and of a chart's release")
    .argument(
      "[source]",
      "a file, a directory, a chart, or - for stdin; without it, the stored content is applied again",
    )
    .option("--repo <url>", "repository of the chart")
    .option("--version <version>", "version of the chart, defaults to the latest")
    .option("-n, --namespace <name>", "namespace of the release, and of objects that name none")
    .option("-f, --values <file>", "values of the chart, can be repeated", collect)
    .option("--set <key=value>", "a value of the chart, can be repeated", collect)
    .option("--chart-timeout <duration>", "time after which an upgrade that is not ready rolls back, defaults to 5m")
    .option("--depends-on <name>", "an add-on that has to be ready first, can be repeated", collect)
    .option("--take-ownership", "adopt objects and releases that exist already")
    .option("--dry-run", "show the differences and change nothing")
    .option("--no-wait", "return when the add-on is stored");
  timeoutFlag(outputFlag(command), "10m");
  type Options = ChangeOptions & AddonFlags & { readonly dryRun?: boolean };
  return command.action(async (name: string, from: string | undefined, options: Options) => {
    const session = await openSession(command, deps, options);
    const { client, signal, print } = session;
    const [{ addonSourceOf }, { changesOutput }] = await Promise.all([
      import("../input/addon-source.ts"),
      import("../format/addons.ts"),
    ]);
    const body = await addonSourceOf(name, from, options, deps);
    const warn = (warnings: readonly string[]) =>
      deps.printError(warnings.map((text) => `Warning: ${text}\n`).join(""));
    if (options.dryRun) {
      const preview = await client
        .call("previewAddon", { body, signal })
        .catch(failing("The add-on cannot be applied."));
      warn(preview.warnings);
      return print(changesOutput(preview.changes));
    }
    const { id, warnings } = await client
      .call("applyAddon", { body, signal })
      .catch(failing("Failed to apply the add-on."));
    warn(warnings);
    await follow({ name, id }, options, session, deps);
  });
}

function listCommand(deps: CliDeps): Command {
  const command = outputFlag(subcommand("list", "List the add-ons and their health", deps));
  timeoutFlag(command, "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const { addons } = await client.call("listAddons", { signal }).catch(failing("Could not list the add-ons."));
    const { addonsOutput } = await import("../format/addons.ts");
    await print(addonsOutput(addons));
  });
}

function removeCommand(deps: CliDeps): Command {
  const command = subcommand("remove", "Delete an add-on and its objects, except those that hold data", deps)
    .argument("<name>", "name of the add-on")
    .option("--force", "skip the hooks of charts, and do not wait for finalizers")
    .option("--no-wait", "return when the removal has begun");
  timeoutFlag(outputFlag(command), "10m");
  return command.action(async (name: string, options: ChangeOptions & { readonly force?: boolean }) => {
    const session = await openSession(command, deps, options);
    const { id } = await session.client
      .call("removeAddon", { body: { name, force: options.force === true }, signal: session.signal })
      .catch(failing("Failed to remove the add-on."));
    await follow({ name, id }, options, session, deps);
  });
}

/** Shows each state of an order until its end. */
async function follow(
  { name, id }: Pick<AddonStatus, "name" | "id">,
  { wait }: ChangeOptions,
  { client, signal, print }: DaemonSession,
  deps: CliDeps,
): Promise<void> {
  const [{ addonOutput, stateText }, { pause }] = await Promise.all([
    import("../format/addons.ts"),
    import("../client/client.ts"),
  ]);
  const continues = "k8sd continues. See 'k8s addon list'.";
  for (let shown = ""; ; ) {
    const addon = await client.call("getAddon", { id: name, signal }).catch(failing(continues));
    if (addon.id !== id) throw new CliError(`Error: Another command has changed the add-on ${name} meanwhile.\n`);
    if (addon.state === "failed") throw new CliError(`Error: The add-on ${name} ${stateText(addon)}\n`);
    if (!wait || addon.state === "ready" || addon.state === "removed") return print(addonOutput(addon));
    const text = stateText(addon);
    if (text !== shown) deps.printError(`${text}\n`);
    shown = text;
    await pause(pollEveryMs, signal).catch(() => {
      throw new CliError(`Error: The time is up, and the add-on ${name} is ${text}\n${continues}\n`);
    });
  }
}

import type { Command } from "commander";
import { CliError } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand } from "../terminal/usage.ts";

/** Flags that the help lists. */
function longFlags({ options }: Command): readonly string[] {
  return options.flatMap((option) => (option.hidden || !option.long ? [] : [option.long]));
}

export function completionCommand(deps: CliDeps, program: Command): Command {
  return subcommand("completion", "Generate the autocompletion script for bash, zsh or fish", deps)
    .argument("<shell>", "bash, zsh or fish")
    .action(async (shell: string) => {
      const { completionScripts } = await import("../format/completion.ts");
      const script = Object.hasOwn(completionScripts, shell) ? completionScripts[shell] : undefined;
      if (script === undefined) {
        throw new CliError(`Error: unknown shell ${JSON.stringify(shell)}, must be one of: bash, zsh, fish\n`);
      }
      const words = program
        .createHelp()
        .visibleCommands(program)
        .map((command) => ({
          name: command.name(),
          description: command.description(),
          subcommands: command.commands.map((each) => each.name()),
          flags: [command, ...command.commands].flatMap(longFlags),
        }));
      deps.print(script(words));
    });
}

import { parseDuration } from "@k8sd/lib/duration.ts";
import { Command, CommanderError, Option } from "commander";
import { CliError } from "./cli-error.ts";
import type { CliDeps } from "./deps.ts";

const helpColumns = 80;

/** Sets the texts of errors, and a fixed width for the help because reading the terminal's width takes time. */
export function prepareCommand(command: Command, deps: CliDeps): Command {
  return command
    .configureOutput({
      writeOut: deps.print,
      writeErr: () => {},
      outputError: () => {},
      getOutHasColors: () => false,
      getErrHasColors: () => false,
      getOutHelpWidth: () => helpColumns,
      getErrHelpWidth: () => helpColumns,
    })
    .showSuggestionAfterError(false)
    .allowExcessArguments(false)
    .exitOverride((error) => {
      if (error.exitCode === 0) throw error;
      // A command that only has subcommands, without one.
      if (error.code === "commander.help") {
        deps.print(command.helpInformation());
        throw new CommanderError(0, error.code, error.message);
      }
      throw usageError(command, wording(command, error));
    });
}

export function subcommand(name: string, description: string, deps: CliDeps): Command {
  return prepareCommand(new Command(name), deps).description(description).helpOption("-h, --help", `help for ${name}`);
}

/** A command whose arguments belong to another program. `passthroughNames` in cli.ts has their names. */
export function passthroughCommand(name: string, description: string, deps: CliDeps): Command {
  return subcommand(name, description, deps)
    .usage("...")
    .argument("[args...]")
    .helpOption(false)
    .allowUnknownOption()
    .passThroughOptions();
}

export function usageError(command: Command, message: string): CliError {
  return new CliError(`Error: ${message}\n${command.helpInformation()}\n`);
}

/** Returns the text of the Go library cobra, which scripts expect. */
function wording(command: Command, error: CommanderError): string {
  const quoted = /'([^']*)'/.exec(error.message)?.[1] ?? "";
  switch (error.code) {
    case "commander.unknownOption": {
      const flag = quoted.split("=")[0] ?? quoted;
      return flag.startsWith("--")
        ? `unknown flag: ${flag}`
        : `unknown shorthand flag: '${flag.slice(1, 2)}' in ${flag}`;
    }
    case "commander.optionMissingArgument":
      return `flag needs an argument: ${quoted.split(" ")[0]}`;
    case "commander.excessArguments":
    case "commander.missingArgument": {
      if (command.registeredArguments.some(({ variadic }) => variadic))
        return `requires at least ${command.registeredArguments.length} arg(s), only received ${command.args.length}`;
      const most = command.registeredArguments.some(({ required }) => !required) ? "at most " : "";
      return `accepts ${most}${command.registeredArguments.length} arg(s), received ${command.args.length}`;
    }
    case "commander.unknownCommand":
      return `unknown command ${JSON.stringify(quoted)} for ${JSON.stringify(nameOf(command))}`;
    default:
      return error.message.replace(/^error: /, "");
  }
}

/** The names from the program to the command: "k8s x-capi". */
function nameOf(command: Command): string {
  return command.parent === null ? command.name() : `${nameOf(command.parent)} ${command.name()}`;
}

/** Adds a flag for a duration in Go's syntax. Its value is in nanoseconds. */
export function durationFlag(command: Command, flag: string, description: string, initial: string): Command {
  const parse = (text: string) => {
    try {
      return parseDuration(text);
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      throw usageError(command, `invalid argument ${JSON.stringify(text)} for "${flag}" flag: ${reason}`);
    }
  };
  const option = new Option(`${flag} <duration>`, description);
  return command.addOption(option.argParser(parse).default(parseDuration(initial), initial));
}

export function timeoutFlag(command: Command, initial: string): Command {
  return durationFlag(command, "--timeout", "the max time to wait for the command to execute", initial);
}

export function outputFlag(command: Command): Command {
  return command.option("--output-format <format>", "set the output format to one of plain, json or yaml", "plain");
}

/** Adds a flag for a positive number. */
export function countFlag(command: Command, flag: string, description: string, initial?: number): Command {
  const parse = (text: string) => {
    if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
    throw usageError(
      command,
      `invalid argument ${JSON.stringify(text)} for "${flag}" flag: it must be a positive number`,
    );
  };
  const option = new Option(`${flag} <number>`, description).argParser(parse);
  return command.addOption(initial === undefined ? option : option.default(initial));
}

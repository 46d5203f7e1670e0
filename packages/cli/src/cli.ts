import { Command, CommanderError, Option } from "commander";
import { commandGroups } from "./commands.ts";
import { escapeControls } from "./format/terminal-text.ts";
import { helpText } from "./help-text.ts";
import { resolveBooleanFlags } from "./input/go-flags.ts";
import { CliError, messageOf } from "./terminal/cli-error.ts";
import type { CliDeps } from "./terminal/deps.ts";
import { prepareCommand, usageError } from "./terminal/usage.ts";

/** Commands whose arguments belong to another program. */
const passthroughNames: ReadonlySet<string> = new Set(["kubectl", "helm"]);

/** Runs a command line and returns the exit code. */
export async function runCli(argv: readonly string[], given: CliDeps): Promise<number> {
  if (argv.length === 0 || (argv.length === 1 && isHelpFlag(argv[0]))) {
    given.print(helpText);
    return 0;
  }
  // Output quotes workers and users of Kubernetes, who must not control root's terminal.
  const deps: CliDeps = {
    ...given,
    print: (text) => given.print(escapeControls(text)),
    printError: (text) => given.printError(escapeControls(text)),
  };
  const name = argv.find((argument, index) => !argument.startsWith("-") && argv[index - 1] !== "--state-dir");
  const program = createProgram(deps, needsAll(name, argv) ? undefined : name);
  try {
    // Before the flags are read, because those of an unknown command are unknown too.
    if (name !== undefined && name !== "help" && program.commands.length === 0) throw unknownCommand(name);
    const flags = resolveBooleanFlags(argv, booleanFlags(program), passthroughNames);
    if (!flags.ok) throw usageError(program, flags.message);
    await program.parseAsync(flags.argv, { from: "user" });
    return 0;
  } catch (error) {
    // commander also throws after it has printed the help.
    if (error instanceof CommanderError && error.exitCode === 0) return 0;
    deps.printError(error instanceof CliError ? error.text : `Error: ${messageOf(error)}\n`);
    const why = await (await import("./client/errors.ts")).explainUnreachable(error);
    if (why !== undefined) deps.printError(`\n${why}\n`);
    if (program.opts().debug && error instanceof Error) deps.printError(`\n${error.stack ?? ""}\n`);
    return error instanceof CliError ? error.exitCode : 1;
  }
}

function unknownCommand(name: string): CliError {
  return new CliError(`Error: unknown command ${JSON.stringify(name)} for "k8s"\nRun 'k8s --help' for usage.\n`);
}

/** True for a command line that shows all commands. */
function needsAll(name: string | undefined, argv: readonly string[]): boolean {
  if (name === undefined || ["help", "completion", "generate-docs"].includes(name)) return true;
  return argv.slice(0, argv.indexOf(name)).some(isHelpFlag);
}

function isHelpFlag(argument: string | undefined): boolean {
  return argument === "-h" || argument === "--help";
}

/** @param only the command that runs; creating all of them takes a third of its time */
export function createProgram(deps: CliDeps, only: string | undefined): Command {
  const program = prepareCommand(new Command("k8s"), deps)
    .description("Canonical Kubernetes CLI")
    .usage("[command]")
    .enablePositionalOptions()
    .helpOption("-h, --help", "help for k8s")
    .helpCommand("help [command]", "help about any command")
    .action(() => program.outputHelp());
  for (const { title, rows } of commandGroups) {
    program.commandsGroup(title);
    for (const { name, create, hidden = false } of rows) {
      if (only === undefined || only === name) program.addCommand(create(deps, program), { hidden });
    }
  }
  for (const command of withSubcommands(program)) addHiddenFlags(command);
  return program;
}

/** The command and all of its subcommands. */
function withSubcommands(command: Command): readonly Command[] {
  return [command, ...command.commands.flatMap(withSubcommands)];
}

/** Accepted before and after the subcommand, because scripts use both. */
function addHiddenFlags(command: Command): void {
  if (passthroughNames.has(command.name())) return;
  command.addOption(new Option("--state-dir <directory>", "directory of the daemon's socket").hideHelp());
  command.addOption(new Option("-d, --debug", "show more about errors").hideHelp());
  command.addOption(new Option("-v, --verbose", "accepted for compatibility").hideHelp());
}

function booleanFlags(program: Command): Set<string> {
  const options = withSubcommands(program).flatMap((command) => command.options);
  return new Set(options.flatMap(({ required, optional, long }) => (required || optional || !long ? [] : [long])));
}

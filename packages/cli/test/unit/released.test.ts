import { readFileSync } from "node:fs";
import { type Command, Option } from "commander";
import { describe, expect, test } from "vitest";
import { createProgram } from "../../src/cli.ts";
import { inProcessDeps } from "../support/in-process.ts";

const reference = readFileSync(new URL("../../../../test/released/e00997b8/cli.md", import.meta.url), "utf8");

/** Each section of the reference is the help of one command. */
const released = reference
  .split(/^## /m)
  .slice(1)
  .map((section) => ({
    name: section.slice(0, section.indexOf("\n")),
    options: [...section.matchAll(/^ {2}((?:-\w, )?--[\w-]+(?: [<[]\S+)?)/gm)].map(
      ([, flags = ""]) => new Option(flags),
    ),
    operands: /^Usage: .*/m.exec(section)?.[0].match(/<\S+>|\[(?!options|command)\S+\]/g),
  }));

const find = (program: Command, name: string): Command | undefined =>
  name
    .split(" ")
    .slice(1)
    .reduce<Command | undefined>(
      (parent, word) => parent?.commands.find((command) => [command.name(), ...command.aliases()].includes(word)),
      program,
    );

/** Lists the changes that break a command line of the released CLI. */
function breakingChanges(program: Command): readonly string[] {
  return released.flatMap(({ name, options, operands }) => {
    const command = find(program, name);
    if (command === undefined) return [`${name}: removed`];
    return [...flagChanges(options, command), ...operandChanges(operands ?? [], command)].map(
      (change) => `${name} ${change}`,
    );
  });
}

function flagChanges(options: readonly Option[], command: Command): readonly string[] {
  // Only the help lists --help, and only the command lists hidden flags.
  const current = [...command.options, ...command.createHelp().visibleOptions(command)];
  const isNew = ({ long }: Option): boolean => !options.some((before) => before.long === long);
  return [
    ...options.flatMap(({ long, short, required }) => {
      const now = current.find((option) => option.long === long);
      if (now === undefined) return [`${long}: removed`];
      if (short !== undefined && now.short !== short) return [`${short}: removed`];
      return now.required === required ? [] : [`${long}: ${required ? "takes no value" : "needs a value"}`];
    }),
    ...command.options
      .filter((option) => option.mandatory && isNew(option))
      .map(({ long }) => `${long}: is now required`),
  ];
}

function operandChanges(operands: readonly string[], { registeredArguments: current }: Command): readonly string[] {
  return [
    ...operands
      .filter((operand, index) => current[index] === undefined || (operand.includes("...") && !current[index].variadic))
      .map((operand) => `${operand}: removed`),
    ...current
      .filter(({ required }, index) => required && !operands[index]?.startsWith("<"))
      .map((operand) => `<${operand.name()}>: is now required`),
  ];
}

const commandTree = (): Command => createProgram(inProcessDeps(), undefined);

test("the CLI keeps every command, flag and argument of e00997b8", () => {
  expect(released).toHaveLength(reference.match(/^## k8s/gm)?.length ?? -1);
  expect(released.flatMap(({ options }) => options)).toHaveLength(reference.match(/^ {2}-/gm)?.length ?? -1);
  expect(breakingChanges(commandTree())).toEqual([]);
});

describe("breakingChanges", () => {
  const withoutYes = ({ options }: Command) => options.filter(({ long }) => long !== "--yes");

  test.for<[string, (restore: Command) => unknown]>([
    [": removed", (restore) => restore.name("load")],
    [" --yes: removed", (restore) => Object.assign(restore, { options: withoutYes(restore) })],
    [
      " --yes: needs a value",
      (restore) => Object.assign(restore, { options: withoutYes(restore) }).option("--yes <word>"),
    ],
    [" --reason: is now required", (restore) => restore.requiredOption("--reason <text>")],
    [" <file>: removed", (restore) => Object.assign(restore, { registeredArguments: [] })],
    [" <target>: is now required", (restore) => restore.argument("<target>")],
  ])("reports k8s snapshot restore%s", ([change, edit]) => {
    const program = commandTree();
    edit(find(program, "k8s snapshot restore") ?? program);
    expect(breakingChanges(program)).toEqual([`k8s snapshot restore${change}`]);
  });
});

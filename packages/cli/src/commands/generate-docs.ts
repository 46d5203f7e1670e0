import type { Command } from "commander";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand } from "../terminal/usage.ts";

interface Options {
  readonly outputDir: string;
}

export function generateDocsCommand(deps: CliDeps, program: Command): Command {
  return subcommand("generate-docs", "Write the help of every command as Markdown", deps)
    .option("--output-dir <directory>", "directory for the folder 'commands' with a page for each command", ".")
    .option("--project-dir <directory>", "accepted for compatibility")
    .action(async ({ outputDir }: Options) => {
      const [{ mkdir, writeFile }, { join }, { commandPages }] = await Promise.all([
        import("node:fs/promises"),
        import("node:path"),
        import("../format/command-pages.ts"),
      ]);
      const directory = join(outputDir, "commands");
      const pages = commandPages(program);
      const write = async (): Promise<void> => {
        await mkdir(directory, { recursive: true });
        for (const [name, text] of pages) await writeFile(join(directory, name), text);
      };
      await write().catch(failing(`Failed to write to ${JSON.stringify(directory)}.`));
      deps.print(`${pages.size} pages written to ${directory}\n`);
    });
}

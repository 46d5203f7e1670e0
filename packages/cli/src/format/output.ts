import { CliError } from "../terminal/cli-error.ts";
import type { YamlValue } from "./yaml.ts";

export type OutputFormat = "plain" | "json" | "yaml";

export function parseOutputFormat(text: string): OutputFormat {
  if (text === "" || text === "plain") return "plain";
  if (text === "json" || text === "yaml") return text;
  throw new CliError(
    `Error: Unknown --output-format ${JSON.stringify(text)}. It must be one of "plain" (default), "json" or "yaml".`,
  );
}

/** A result in each output format. Only the requested format is created. */
export interface Output {
  plain(): string;
  /** What a person should know beside the plain output. Printed on stderr, because scripts count the lines of stdout. */
  notes?(): string;
  json(): unknown;
  yaml(): YamlValue;
}

export async function render(output: Output, format: OutputFormat): Promise<string> {
  switch (format) {
    case "plain":
      return `${output.plain()}\n`;
    case "json":
      return (await import("./json.ts")).formatJson(output.json());
    case "yaml":
      return (await import("./yaml.ts")).formatYaml(output.yaml());
  }
}

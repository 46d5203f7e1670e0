import { createHash } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Chart } from "../content.ts";
import { addonLabel } from "../objects/ownership.ts";
import { digestLabel, type ReleaseRef } from "./revisions.ts";

export const historyFlag = "--history-max=10";

export function digestOf({ archive, values, setFlags }: Chart): string {
  return createHash("sha256")
    .update(JSON.stringify([archive, values, setFlags]))
    .digest("hex")
    .slice(0, 32);
}

export const releaseFlags = ({ namespace, timeoutMs }: Pick<Chart, "namespace" | "timeoutMs">): readonly string[] => [
  `--namespace=${namespace}`,
  `--timeout=${Math.ceil(timeoutMs / 1000)}s`,
];

/** Helm applies its timeout to each hook and to the rollout. */
export const helmDeadlineMs = ({ timeoutMs }: Pick<Chart, "timeoutMs">): number => 4 * timeoutMs + 60_000;

export const releaseTitle = ({ namespace, name }: ReleaseRef): string => `release ${namespace}/${name}`;

/** Writes a chart and its values into a directory. @returns Helm's arguments that install or upgrade it */
export async function upgradeCommand(addon: string, chart: Chart, directory: string): Promise<readonly string[]> {
  const archive = join(directory, "chart.tgz");
  await writeFile(archive, Buffer.from(chart.archive, "base64"), { mode: 0o600 });
  const valueFlags: string[] = [];
  for (const [index, text] of chart.values.entries()) {
    const file = join(directory, `values-${index}.yaml`);
    await writeFile(file, text, { mode: 0o600 });
    valueFlags.push(`--values=${file}`);
  }
  return [
    ...["upgrade", chart.name, archive, "--install", ...releaseFlags(chart), historyFlag],
    // Without any values, Helm would use those of the previous revision.
    "--reset-values",
    ...["--server-side=true", "--force-conflicts"],
    `--labels=${addonLabel}=${addon},${digestLabel}=${digestOf(chart)}`,
    ...(chart.takesOwnership ? ["--take-ownership"] : []),
    ...valueFlags,
    ...chart.setFlags,
  ];
}

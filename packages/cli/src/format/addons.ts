import type { AddonChange, AddonStatus } from "@k8sd/api-types";
import type { Output } from "./output.ts";
import { table } from "./table.ts";
import { oneLine } from "./terminal-text.ts";

export const stateText = ({ state, message }: AddonStatus): string =>
  [state.replace("-", " "), oneLine(message)].filter(Boolean).join(": ");

export const needsAttention = ({ state }: AddonStatus): boolean => ["failed", "not-ready", "waiting"].includes(state);

const keptLines = ({ kept = [] }: AddonStatus): readonly string[] => kept.map((text) => `kept ${oneLine(text)}`);

export function addonOutput(addon: AddonStatus): Output {
  const plain = () => [`${addon.name}: ${stateText(addon)}`, ...keptLines(addon).map((line) => `  ${line}`)].join("\n");
  return { plain, json: () => addon, yaml: () => addon };
}

export function addonsOutput(addons: readonly AddonStatus[]): Output {
  const value = () => ({ addons });
  return { plain: () => listText(addons), json: value, yaml: value };
}

function listText(addons: readonly AddonStatus[]): string {
  if (addons.length === 0) return "There are no add-ons. 'k8s addon apply NAME SOURCE' deploys one.";
  const rows = addons.map(({ name, state, source }) => [name, state.replace("-", " "), source]);
  const details = addons.flatMap((addon) =>
    [oneLine(addon.message), ...keptLines(addon)].filter(Boolean).map((line) => `${addon.name}: ${line}`),
  );
  return [table([["name", "state", "source"], ...rows]), ...(details.length === 0 ? [] : ["", ...details])].join("\n");
}

export function changesOutput(changes: readonly AddonChange[]): Output {
  const value = () => ({ changes });
  const parts = changes.map(({ action, object, detail }) =>
    action === "keep" ? `keep ${object}: ${detail}` : `${action} ${object}\n${detail}`.trimEnd(),
  );
  return { plain: () => parts.join("\n\n") || "Nothing would change.", json: value, yaml: value };
}

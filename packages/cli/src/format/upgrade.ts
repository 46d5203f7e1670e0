import type { UpgradePlan, UpgradeStatus } from "@k8sd/api-types";
import type { Output } from "./output.ts";
import { table } from "./table.ts";
import { oneLine } from "./terminal-text.ts";
import type { YamlValue } from "./yaml.ts";

export function planOutput(plan: UpgradePlan): Output {
  return { plain: () => planText(plan), json: () => plan, yaml: () => plan as YamlValue };
}

export function statusOutput(status: UpgradeStatus): Output {
  return { plain: () => statusText(status), json: () => status, yaml: () => status as YamlValue };
}

export function problemsText({ problems }: UpgradePlan): string {
  return `Error: The cluster cannot be upgraded yet:\n${problems.map(({ reason, remedy }) => `- ${oneLine(reason)}. ${oneLine(remedy)}\n`).join("")}`;
}

/** One line about the nodes that change or have changed. */
export function turnsText({ phase, nodes, reason }: UpgradeStatus): string {
  const turns = nodes.filter(({ state }) => state !== "waiting").map(({ name, state }) => `${name} ${state}`);
  const why = reason ?? (phase === "paused" ? "paused, continue with 'k8s upgrade resume'" : undefined);
  return [turns.join(", ") || "waiting", ...(why === undefined ? [] : [oneLine(why)])].join(": ");
}

function planText(plan: UpgradePlan): string {
  const { k8sd, nodes } = plan;
  if (k8sd === undefined) return "No release waits on any node.";
  if (nodes.length === 0) return `No node can change to ${releaseText(plan)}.`;
  const rows = nodes.map((node) => [node.name, node.role, node.k8sd, node.kubernetes ?? ""]);
  return `Upgrade to ${releaseText(plan)}, in this order:\n${table([["node", "role", "k8sd", "Kubernetes"], ...rows])}`;
}

const phases: Readonly<Record<UpgradeStatus["phase"], string>> = {
  none: "There was no upgrade.",
  running: "is under way",
  paused: "is paused",
  done: "is complete",
  failed: "failed",
  aborted: "was ended",
};

function statusText(status: UpgradeStatus): string {
  const { phase, nodes, reason, snapshot } = status;
  if (phase === "none") return phases.none;
  const rows = nodes.map((node) => [
    node.name,
    node.role,
    node.reason === undefined ? node.state : `${node.state}: ${node.reason}`,
  ]);
  return [
    `The upgrade to ${releaseText(status)} ${phases[phase]}${reason === undefined ? "." : `: ${oneLine(reason)}`}`,
    ...(phase === "paused" ? ["Continue it with 'k8s upgrade resume'."] : []),
    ...(snapshot === undefined ? [] : [`The snapshot from before is ${snapshot}.`]),
    table([["node", "role", "state"], ...rows]),
  ].join("\n");
}

function releaseText({
  k8sd,
  kubernetes,
}: {
  readonly k8sd?: string | undefined;
  readonly kubernetes?: string | undefined;
}) {
  return oneLine(`k8sd ${k8sd}${kubernetes === undefined ? "" : ` with Kubernetes ${kubernetes}`}`);
}

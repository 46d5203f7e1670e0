import { parseMs } from "@k8sd/lib/duration.ts";
import { annotation } from "./annotations.ts";
import type { Problem } from "./problems.ts";
import type { ClusterConfig } from "./types.ts";

type Annotated = Pick<ClusterConfig, "annotations">;

/** Longer than a restart or a short network failure. */
const minimumMs = 60_000;

/** Time until a dead node is removed automatically; undefined for never. */
export function removeDeadAfter(config: Annotated | undefined): number | undefined {
  const text = config?.annotations?.[annotation.removeDeadNodesAfter];
  return text === undefined ? undefined : parseMs(text);
}

export function deadNodes(config: Annotated): readonly Problem[] {
  const text = config.annotations?.[annotation.removeDeadNodesAfter];
  if (text === undefined || (removeDeadAfter(config) ?? 0) >= minimumMs) return [];
  const name = `annotation ${annotation.removeDeadNodesAfter}`;
  return [
    {
      field: "annotations",
      message: `invalid ${name}: ${JSON.stringify(text)} is not a duration of at least 1m`,
      remedy: 'Use hours or days, for example "72h". Without the annotation no node is removed.',
    },
  ];
}

import type { ListVolumesResponse, MoveVolumesResponse } from "@k8sd/api-types";
import { formatBytes } from "@k8sd/lib/bytes.ts";
import type { Output } from "./output.ts";
import { table } from "./table.ts";
import { oneLine } from "./terminal-text.ts";

const size = (bytes: number | undefined): string => (bytes === undefined ? "-" : formatBytes(bytes));

export function volumesOutput({ volumes }: ListVolumesResponse): Output {
  const rows = volumes.map(({ claim, path, node, bytes, type = "-", state, ...used }) => {
    const percent = used["used-percent"] === undefined ? "" : ` (${used["used-percent"]} %)`;
    return [claim ?? path, node, size(bytes), `${size(used["used-bytes"])}${percent}`, type, state];
  });
  const problems = volumes.flatMap(({ claim, path, problem }) =>
    problem ? [oneLine(`${claim ?? path}: ${problem}`)] : [],
  );
  const value = () => ({ volumes });
  const plain = () =>
    rows.length === 0
      ? "There are no volumes."
      : [table([["claim", "node", "size", "used", "type", "state"], ...rows]), ...problems].join("\n");
  return { plain, json: value, yaml: value };
}

export const movedText = ({ moved }: MoveVolumesResponse): string =>
  moved.map(({ claim, from, to }) => `${claim} moved from ${from} to ${to}.`).join("\n");

export function movedOutput(result: MoveVolumesResponse): Output {
  const value = () => ({ moved: result.moved });
  return { plain: () => movedText(result) || "The volume is on this node already.", json: value, yaml: value };
}

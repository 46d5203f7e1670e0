import type { NodeHistory } from "@k8sd/api-types";
import type { Samples } from "./samples.ts";

/** The samples as a list for each value, which takes a third of the space. */
export function nodeHistory(samples: Pick<Samples, "list">): NodeHistory {
  const rows = samples.list();
  return {
    times: rows.map(({ at }) => Math.round(at / 1000)),
    "commit-ms": rows.map(({ commitMs }) => commitMs),
    "api-ms": rows.map(({ apiMs }) => apiMs),
    memory: rows.map(({ memory }) => memory),
    disk: rows.map(({ disk }) => disk),
    "unreachable-nodes": rows.map(({ unreachable }) => unreachable),
  };
}

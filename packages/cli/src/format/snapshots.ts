import type { ListSnapshotsResponse, Snapshot } from "@k8sd/api-types";
import { formatBytes } from "@k8sd/lib/bytes.ts";
import type { Output } from "./output.ts";
import { table } from "./table.ts";
import { wholeSeconds } from "./time.ts";
import { PlainScalar, type YamlValue } from "./yaml.ts";

const head = ["NAME", "CREATED", "NODE", "EPOCH", "ENGINE", "REVISION", "KEYS", "SIZE", "KEY", "ORIGIN"];

export function savedOutput(saved: Snapshot): Output {
  const { path, content } = saved;
  const what = content === undefined ? "" : `: ${content.keys} keys at revision ${content.revision}`;
  const lines = [
    `Saved ${path}${what}, ${formatBytes(saved.bytes)}. The test restore succeeded.`,
    ...(content === undefined ? [] : [`It is encrypted with the key ${content.key}.`]),
  ];
  return { plain: () => lines.join("\n"), json: () => fields(saved), yaml: () => yaml(saved) };
}

export function fetchedOutput(fetched: Snapshot): Output {
  const { path, bytes, content } = fetched;
  const key = content === undefined ? "" : `. It is encrypted with the key ${content.key}`;
  const lines = [
    `Downloaded ${path}, ${formatBytes(bytes)}. The checksum is correct.`,
    `Restore it with 'k8s snapshot restore ${path} --key-file FILE'${key}.`,
  ];
  return { plain: () => lines.join("\n"), json: () => fields(fetched), yaml: () => yaml(fetched) };
}

export function snapshotsOutput({ directory, snapshots }: ListSnapshotsResponse): Output {
  return {
    plain: () =>
      snapshots.length === 0 ? `There are no snapshots in ${directory}.` : table([head, ...snapshots.map(row)]),
    json: () => ({ directory, snapshots: snapshots.map(fields) }),
    yaml: () => ({ directory, snapshots: snapshots.map(yaml) }),
  };
}

function row({ name, bytes, content, problem = "" }: Snapshot): readonly string[] {
  if (content === undefined) return [name, problem];
  const { created, node, epoch, engine, revision, keys, key, origin = "unknown" } = content;
  const data = [String(epoch), engine, String(revision), String(keys), formatBytes(bytes)];
  return [name, wholeSeconds(created), node, ...data, key, origin];
}

/** Puts the keys into a fixed order. */
function fields({ name, path, bytes, content, problem }: Snapshot): Snapshot {
  if (content === undefined) return { name, path, bytes, ...(problem === undefined ? {} : { problem }) };
  const { created, cluster, epoch, node, engine, revision, keys, versions, key, origin } = content;
  return {
    name,
    path,
    bytes,
    content: { created, cluster, epoch, node, engine, revision, keys, versions, key, origin },
  };
}

function yaml(snapshot: Snapshot): YamlValue {
  const { content, ...rest } = fields(snapshot);
  if (content === undefined) return rest;
  return { ...rest, content: { ...content, created: new PlainScalar(content.created) } };
}

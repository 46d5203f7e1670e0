import { isDeepStrictEqual } from "node:util";
import type { ConfigDifference } from "@k8sd/api-types";
import type { ClusterConfig } from "./types.ts";
import { toConfigResponse } from "./user-facing.ts";

type Value = NonNullable<ConfigDifference["old"]>;

/** Returns the user-visible keys that differ. */
export function configDifferences(old: ClusterConfig, next: ClusterConfig): readonly ConfigDifference[] {
  const before = leaves(old);
  const after = leaves(next);
  return [...new Set([...before.keys(), ...after.keys()])].flatMap((key) => {
    const change = { old: before.get(key), new: after.get(key) };
    return isDeepStrictEqual(change.old, change.new) ? [] : [{ key, ...change }];
  });
}

function leaves(config: ClusterConfig): ReadonlyMap<string, Value | undefined> {
  const { status, datastore } = toConfigResponse(config);
  const sections = Object.entries({ ...status, datastore });
  return new Map(
    sections.flatMap(([name, section]): [string, Value | undefined][] =>
      typeof section === "object"
        ? Object.entries(section).map(([key, value]) => [`${name}.${key}`, value ?? undefined])
        : [[name, section]],
    ),
  );
}

type Sections = Readonly<Record<string, Readonly<Record<string, unknown>> | undefined>>;

/** Reverts a change, except for keys that were changed again since. */
export function withoutChange(
  current: ClusterConfig,
  { before, after }: { readonly before: ClusterConfig; readonly after: ClusterConfig },
): ClusterConfig {
  const [was, made, is]: readonly Sections[] = [before, after, current];
  const names = Object.keys({ ...was, ...made, ...is });
  const taken = names.map((name) => {
    const old = was?.[name];
    const section = { ...is?.[name] };
    for (const key of Object.keys({ ...old, ...made?.[name] })) {
      const value = old?.[key];
      const isOurs = isDeepStrictEqual(section[key], made?.[name]?.[key]);
      if (!isOurs || isDeepStrictEqual(value, section[key])) continue;
      if (value === undefined) delete section[key];
      else section[key] = value;
    }
    return [name, section];
  });
  // Each value comes from the same place in one of three valid configurations.
  return Object.fromEntries(taken) as ClusterConfig;
}

export type Arguments = Readonly<Record<string, string>>;
export type ExtraArguments = Readonly<Record<string, string | null>>;

/**
 * Merges a user's arguments over the defaults: a value sets an argument, null deletes it. Sorted by name, so that equal
 * arguments give equal files.
 */
export function mergeArguments(
  defaults: Readonly<Record<string, string | undefined>>,
  extra: ExtraArguments = {},
): Arguments {
  const merged = Object.entries({ ...defaults, ...extra }).filter(
    (entry): entry is [string, string] => typeof entry[1] === "string",
  );
  return Object.fromEntries(merged.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** The flags of an argument file or the variables of an environment file, by name. */
export type Settings = Readonly<Record<string, string>>;

/** Values that k8sd wrote, by name; null when an earlier version recorded only the name. */
export type Written = Readonly<Record<string, readonly string[] | null>>;

/** A setting of k8sd that the user changed in the file. */
export interface Edit {
  readonly name: string;
  /** The value that k8sd would write. */
  readonly ours: string;
  /** The value in the file; undefined when the user deleted the line. */
  readonly theirs: string | undefined;
}

export interface SettingsUpdate {
  readonly set: Settings;
  readonly remove: readonly string[];
}

/**
 * Updates only the settings that still have a value of k8sd. Settings that the user changed or deleted stay as they are.
 * @param present the settings in the file, by name
 */
export function keepEdits(
  wanted: Settings,
  written: Written,
  present: ReadonlyMap<string, string | undefined>,
): SettingsUpdate & { readonly edits: readonly Edit[] } {
  const set: Record<string, string> = {};
  const edits: Edit[] = [];
  for (const [name, ours] of Object.entries(wanted)) {
    const theirs = present.has(name) ? (present.get(name) ?? "") : undefined;
    if (theirs === ours || isOurs(theirs, written, name)) set[name] = ours;
    else edits.push({ name, ours, theirs });
  }
  const remove = Object.keys(written).filter(
    (name) => !Object.hasOwn(wanted, name) && present.has(name) && isOurs(present.get(name) ?? "", written, name),
  );
  return { set, remove, edits };
}

export function isOurs(value: string | undefined, written: Written, name: string): boolean {
  if (!Object.hasOwn(written, name)) return value === undefined;
  const values = written[name];
  return value !== undefined && (values === null || values === undefined || values.includes(value));
}

/** Sets all settings of k8sd, also those that the user changed. */
export function replaceEdits(wanted: Settings, written: Written): SettingsUpdate {
  return { set: wanted, remove: Object.keys(written).filter((name) => !Object.hasOwn(wanted, name)) };
}

/** Combines two records, for the time while the file is written and may have either value. */
export function eitherOf(before: Written, after: Written): Written {
  const names = new Set([...Object.keys(before), ...Object.keys(after)]);
  return Object.fromEntries(
    [...names].map((name) => {
      const [old, next] = [before, after].map((record) => (Object.hasOwn(record, name) ? record[name] : []));
      return [name, old == null || next == null ? null : [...new Set([...old, ...next])]];
    }),
  );
}

export function without<T>(record: Readonly<Record<string, T>>, names: readonly string[]): Readonly<Record<string, T>> {
  return Object.fromEntries(Object.entries(record).filter(([name]) => !names.includes(name)));
}

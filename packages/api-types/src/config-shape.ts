import { type ConfigKeyDeclaration, type ConfigValues, configKeys } from "./config-keys.ts";

export type { ConfigValues } from "./config-keys.ts";

type Table = typeof configKeys;
type SectionOf<Path> = Path extends `${infer Section}.${string}` ? Section : never;

/** Turns `{ "dns.enabled": T }` into `{ dns: { enabled: T } }`. Paths without a section are left out. */
export type Sections<Flat> = {
  [Section in SectionOf<keyof Flat>]: {
    [Path in keyof Flat as Path extends `${Section}.${infer Name}` ? Name : never]: Flat[Path];
  };
};

type UserValues = {
  -readonly [Path in keyof Table]?:
    | ConfigValues[Table[Path]["type"]]
    | (Table[Path] extends { nullable: true } ? null : never)
    | undefined;
};

/** All values are optional, because an absent value differs from false, "" and 0. */
export type UserFacingClusterConfig = {
  [Section in keyof Sections<UserValues>]?: Sections<UserValues>[Section] | undefined;
} & Omit<UserValues, `${string}.${string}`>;

export type ConfigKey = ConfigKeyDeclaration & { readonly path: string };

/** The table of keys as a list. */
export const allConfigKeys: readonly ConfigKey[] = Object.entries<ConfigKeyDeclaration>(configKeys).map(
  ([path, declaration]) => ({ ...declaration, path }),
);

/** Splits `dns.enabled` at its first dot. A key without a section has no second part. */
export function splitPath(path: string): readonly [first: string, name: string | undefined] {
  const [first = "", name] = path.split(/\.(.*)/s);
  return [first, name];
}

/** Reads `section.name` or `name` from a configuration in either form. */
export function valueAt(config: object, path: string): unknown {
  const [first, name] = splitPath(path);
  const value: unknown = Reflect.get(config, first);
  return name === undefined ? value : Reflect.get(value ?? {}, name);
}

/**
 * Builds nested objects from values by path, in their order. Undefined values are left out, but their sections exist.
 * @param finish converts each section, or leaves it out by returning undefined
 */
export function nestPaths<Value, Section = Record<string, Value>>(
  entries: Iterable<readonly [path: string, value: Value | undefined]>,
  finish: (section: Record<string, Value>) => Section | undefined = (section) => section as Section,
): Record<string, Value | Section> {
  const groups = Map.groupBy(entries, ([path]) => splitPath(path)[0]);
  const nested = [...groups].map(([first, group]) => {
    const plain = group.find(([path]) => path === first);
    if (plain !== undefined) return [first, plain[1]] as const;
    return [first, finish(definedValues(group.map(([path, value]) => [path.slice(first.length + 1), value])))] as const;
  });
  return definedValues<Value | Section>(nested);
}

function definedValues<Value>(entries: readonly (readonly [string, Value | undefined])[]): Record<string, Value> {
  return Object.fromEntries(entries.filter((entry): entry is readonly [string, Value] => entry[1] !== undefined));
}

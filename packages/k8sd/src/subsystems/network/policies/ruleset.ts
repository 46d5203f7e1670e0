import { hash } from "node:crypto";
import { emptyTable, type OwnTable } from "../firewall/nft-table.ts";

export interface Chain {
  /** Of a base chain: its type, hook and priority. */
  readonly hook?: string;
  readonly rules: readonly string[];
}

export interface NamedSet {
  readonly type: string;
  /** They change in place. A set that is another object than before is written anew. */
  readonly elements: ReadonlyMap<string, unknown>;
}

/** The content of a table of nftables, by name. */
export interface Ruleset {
  readonly chains: ReadonlyMap<string, Chain>;
  readonly sets: ReadonlyMap<string, NamedSet>;
  /** The elements that were added (true) or deleted since the ruleset before. */
  readonly moved: ReadonlyMap<NamedSet, ReadonlyMap<string, boolean>>;
}

export const noRules: Ruleset = { chains: new Map(), sets: new Map(), moved: new Map() };

/** Names a chain or set after its content, so that equal ones are shared and a change leaves the others alone. */
export function nameAfter(prefix: string, content: unknown): string {
  return `${prefix}-${hash("sha256", JSON.stringify(content)).slice(0, 20)}`;
}

/** Renders the commands that replace the whole table. */
export function renderTable(table: OwnTable, ruleset: Ruleset): string {
  return emptyTable(table) + renderChanges(table, noRules, ruleset).commands;
}

/**
 * Renders the commands that change a table from one ruleset to the next.
 * @returns also the table's content afterwards
 */
export function renderChanges(
  table: OwnTable,
  before: Ruleset,
  after: Ruleset,
): { readonly commands: string; readonly result: Ruleset } {
  // In the order in which they refer to each other.
  const [declare, fill, remove]: [string[], string[], string[]] = [[], [], []];
  const elements = (verb: string, name: string, some: readonly string[]): void => {
    if (some.length > 0) fill.push(`${verb} element ${table} ${name} { ${some.join(", ")} }`);
  };
  for (const [name, set] of after.sets) {
    const old = before.sets.get(name);
    if (old === set) {
      const moved = Map.groupBy(after.moved.get(set) ?? [], ([, isAdded]) => (isAdded ? "add" : "delete"));
      for (const [verb, some] of moved)
        elements(
          verb,
          name,
          some.map(([element]) => element),
        );
    } else {
      declare.push(old === undefined ? `add set ${table} ${name} { type ${set.type}; }` : `flush set ${table} ${name}`);
      elements("add", name, [...set.elements.keys()]);
    }
  }
  const chains = new Map(after.chains);
  for (const [name, old] of before.chains) {
    if (after.chains.has(name)) continue;
    // Before Linux 6.4, a chain is in use until the transaction that removes it from a map has ended.
    if (old.rules.length > 0) chains.set(name, { rules: [] });
    else remove.push(`delete chain ${table} ${name}`);
  }
  for (const [name, { hook, rules }] of chains) {
    const old = before.chains.get(name)?.rules;
    if (old === rules || (old?.length === rules.length && old.every((rule, at) => rule === rules[at]))) continue;
    const type = hook === undefined ? "" : ` { ${hook}; policy accept; }`;
    declare.push(old === undefined ? `add chain ${table} ${name}${type}` : `flush chain ${table} ${name}`);
    for (const rule of rules) fill.push(`add rule ${table} ${name} ${rule}`);
  }
  for (const name of before.sets.keys()) if (!after.sets.has(name)) remove.push(`delete set ${table} ${name}`);
  if (declare.length + fill.length === 0) return { commands: "", result: before };
  return { commands: `${[...declare, ...fill, ...remove].join("\n")}\n`, result: { ...after, chains } };
}

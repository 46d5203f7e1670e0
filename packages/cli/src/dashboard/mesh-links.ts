import type { MeshLinks } from "@k8sd/api-types";
import type { ClusterFacts } from "./facts.ts";

type Link = MeshLinks["nodes"][number]["links"][number] & { readonly from: string };

/** The links between live nodes, as each of them sees its own. */
export function liveLinks({ links, status, node }: Pick<ClusterFacts, "links" | "status" | "node">): readonly Link[] {
  const nodes = status.value?.nodes ?? [];
  const live = new Set(nodes.flatMap(({ name, liveness }) => (name === node || liveness === "alive" ? [name] : [])));
  return (links.value?.nodes ?? []).flatMap(({ name: from, links: own }) =>
    own.flatMap((link) => (live.has(from) && live.has(link.to) ? [{ from, ...link }] : [])),
  );
}

export interface BrokenLinks {
  readonly name: string;
  readonly others: readonly string[];
  readonly reason: NonNullable<Link["problem"]>;
}

/**
 * A connection serves both directions, so each broken one is listed once: at the node that has the most, because the cause is
 * probably there.
 */
export function brokenLinks(links: readonly Link[]): readonly BrokenLinks[] {
  const pairs = new Map<string, { readonly ends: readonly string[]; readonly reason: BrokenLinks["reason"] }>();
  for (const { from, to, problem: reason } of links) {
    const ends = [from, to].toSorted();
    if (reason !== undefined) pairs.set(ends.join(" "), { ends, reason });
  }
  const found: BrokenLinks[] = [];
  let rest = [...pairs.values()];
  while (rest.length > 0) {
    const groups = [
      ...Map.groupBy(
        rest.flatMap(({ ends }) => ends),
        (end) => end,
      ),
    ];
    const [worst] = groups.toSorted(([a, one], [b, other]) => other.length - one.length || (a < b ? -1 : 1));
    const name = worst?.[0] ?? "";
    const own = rest.filter(({ ends }) => ends.includes(name));
    const others = own.flatMap(({ ends }) => ends.filter((end) => end !== name)).toSorted();
    found.push({ name, others, reason: own[0]?.reason ?? "no-answer" });
    rest = rest.filter((pair) => !own.includes(pair));
  }
  return found;
}

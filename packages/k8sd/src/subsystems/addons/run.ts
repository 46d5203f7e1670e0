import { isDeepStrictEqual } from "node:util";
import type { Logger } from "pino";
import type { Helm } from "./charts/helm.ts";
import type { ReleaseRef } from "./charts/revisions.ts";
import type { Cluster } from "./objects/cluster.ts";
import type { ObjectId } from "./objects/object-id.ts";
import type { Health } from "./objects/watch-health.ts";
import type { AddonRecords, Inventory, OwnRelease, Wanted } from "./records.ts";

/** One attempt to bring the cluster to what an add-on wants. */
export interface Run extends Cluster {
  readonly wanted: Wanted;
  readonly inventory: OpenInventory;
  readonly helm: Helm;
  readonly health: Health;
  readonly log: Logger;
  readonly now: () => number;
  /** Shows the step that begins. */
  report(step: string): Promise<void>;
  /** Reports an object that was not deleted. */
  keep(text: string): void;
  /** The names of other add-ons, by the keys of their objects. */
  objectsOfOthers(): Promise<ReadonlyMap<string, string>>;
}

export const isSameRelease = (a: ReleaseRef, b: ReleaseRef): boolean =>
  a.name === b.name && a.namespace === b.namespace;

export const allObjects = ({ objects, releases }: Inventory): readonly ObjectId[] => [
  ...objects,
  ...releases.flatMap((release) => release.objects),
];

type OpenInventory = Awaited<ReturnType<typeof openInventory>>;

/** Each change is in the datastore when its call returns. */
export async function openInventory(records: AddonRecords, name: string, signal: AbortSignal) {
  let current = await records.inventory(name, signal);
  async function write(change: Partial<Inventory>): Promise<void> {
    const next = { ...current, ...change };
    if (!isDeepStrictEqual(next, current)) await records.writeInventory(name, next, signal);
    current = next;
  }
  const others = (ref: ReleaseRef) => current.releases.filter((release) => !isSameRelease(release, ref));
  return {
    current: (): Inventory => current,
    release: (ref: ReleaseRef) => current.releases.find((release) => isSameRelease(release, ref)),
    setObjects: (objects: readonly ObjectId[]) => write({ objects }),
    setRelease: (release: OwnRelease) => write({ releases: [...others(release), release] }),
    dropRelease: (ref: ReleaseRef) => write({ releases: others(ref) }),
  };
}

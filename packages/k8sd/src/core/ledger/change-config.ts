import { isDeepStrictEqual } from "node:util";
import { AppError } from "@k8sd/lib/app-error.ts";
import { type ClusterConfig, withAllSections } from "../config/types.ts";
import { configKey } from "./records.ts";
import { type LedgerStore, type Stored, untilSwapped, type Write } from "./store.ts";

/** IDs of the latest changes. A writer that lost the answer reads here whether its change was made. */
const madeKey = "k8sd/changes/config";
/** More changes than other nodes make while a daemon restarts. */
const kept = 256;

export interface ConfigChange {
  /** A change with the same ID is made only once. */
  readonly id: string;
  /**
   * Returns the new configuration. Called again after a concurrent change.
   * @param made tells whether the change with an ID was made
   */
  readonly next: (config: ClusterConfig, made: (id: string) => boolean) => ClusterConfig;
}

/** Makes a change once. Concurrent changes are merged, because each one starts from the current configuration. */
export async function changeConfig(store: LedgerStore, { id, next }: ConfigChange, signal: AbortSignal): Promise<void> {
  await untilSwapped("change the cluster's configuration", signal, async () => {
    const [config, changes] = (await store.readAll([configKey, madeKey], signal)) as [
      Stored<ClusterConfig> | undefined,
      Stored<readonly string[]> | undefined,
    ];
    if (config === undefined)
      throw new AppError("not-found", "cannot change the configuration: no cluster is recorded");
    const made = changes?.value ?? [];
    if (made.includes(id)) return true;
    const current = withAllSections(config.value);
    const value = next(current, (other) => made.includes(other));
    const writes: readonly Write[] = [
      ...(isDeepStrictEqual(value, current) ? [] : [{ key: configKey, value }]),
      { key: madeKey, value: [...made, id].slice(-kept) },
    ];
    const guards = [
      { key: configKey, seen: config },
      { key: madeKey, seen: changes },
    ];
    return (await store.swap(guards, writes, signal)) === undefined ? undefined : true;
  });
}

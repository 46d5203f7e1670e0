import type { Guard, LedgerStore } from "./store.ts";

class GuardFailed extends Error {}

/**
 * Runs work of several transactions, each of which writes only while the guard holds.
 * @returns undefined when the guarded key changed before the last write
 */
export async function whileUnchanged<T>(
  store: LedgerStore,
  guard: Guard,
  work: (guarded: LedgerStore) => Promise<T>,
): Promise<T | undefined> {
  const swap: LedgerStore["swap"] = async (guards, writes, signal) => {
    const revision = await store.swap([guard, ...guards], writes, signal);
    if (revision !== undefined || (await store.read(guard.key, signal))?.revision === guard.seen?.revision)
      return revision;
    throw new GuardFailed();
  };
  try {
    return await work({ ...store, swap, write: async (writes, signal) => void (await swap([], writes, signal)) });
  } catch (error) {
    if (error instanceof GuardFailed) return undefined;
    throw error;
  }
}

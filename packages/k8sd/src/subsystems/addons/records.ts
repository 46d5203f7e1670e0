import { randomUUID } from "node:crypto";
import { promisify } from "node:util";
import { gunzip, gzip } from "node:zlib";
import type { AddonStatus } from "@k8sd/api-types";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { formatBytes } from "@k8sd/lib/bytes.ts";
import { findCycle, maxAddons } from "../../core/config/addons.ts";
import { withClusterLock } from "../../core/ledger/lock.ts";
import { createLedgerStore, storedOf, type Write } from "../../core/ledger/store.ts";
import type { Seal } from "../../core/secrets/seal.ts";
import { addonContentPrefix } from "../../core/secrets/sealed-records.ts";
import { type Content, invalidAt, limits, splitRemedy } from "./content.ts";
import type { ObjectId } from "./objects/object-id.ts";

/** An add-on as the user wants it. */
export interface Wanted {
  readonly name: string;
  /** Changes with each apply and removal. */
  readonly id: string;
  /** Where its content came from, for people. */
  readonly source: string;
  /** For an add-on of the watched folder: the digest of its files, and the IDs of the nodes that have some. */
  readonly folder?: { readonly digest: string; readonly nodes: readonly string[] } | undefined;
  readonly content: { readonly id: string; readonly parts: number };
  readonly dependsOn: readonly string[];
  /** "repair" upgrades releases although their charts are the same. */
  readonly order: "apply" | "repair" | "remove" | "force-remove";
  readonly at: number;
}

/** What the controller has reached. */
export interface Reached {
  readonly name: string;
  /** The `Wanted.id` that this is about. */
  readonly id: string;
  readonly state: AddonStatus["state"];
  readonly message: string;
  /** Nothing is left to do for this ID but to observe it. */
  readonly outcome?: "applied" | "rolled-back" | undefined;
  readonly kept?: readonly string[] | undefined;
  readonly at: number;
}

export interface Addon {
  readonly wanted: Wanted;
  readonly reached: Reached | undefined;
}
export type Addons = ReadonlyMap<string, Addon>;

export interface OwnRelease {
  readonly name: string;
  readonly namespace: string;
  readonly timeoutMs: number;
  /** Set while Helm runs. Whoever finds it set knows that a pending revision is dead. */
  readonly isBusy: boolean;
  readonly objects: readonly ObjectId[];
}

/** Lists each object and release before it exists, so that it is found after an interruption. */
export interface Inventory {
  readonly objects: readonly ObjectId[];
  readonly releases: readonly OwnRelease[];
}

/** Content in the form in which it is stored. */
export interface Packed {
  /** gzip of its JSON, in base64. */
  readonly text: string;
  readonly dependsOn: readonly string[];
}

const summaryPrefix = "k8sd/addons/summary/";
const wantedPrefix = `${summaryPrefix}wanted/`;
const reachedPrefix = `${summaryPrefix}reached/`;
const inventoryPrefix = "k8sd/addons/inventory/";
/** A sealed part stays well below the datastore's limit for a request. */
const partLength = 512 * 1024;
/** Longer than the lock of a crashed node lasts. */
const lockMs = 30_000;
/** The outcome of a removal stays readable for so long. */
const removedMs = 3_600_000;

export const isRemoving = ({ order }: Wanted): boolean => order === "remove" || order === "force-remove";

export async function pack(name: string, content: Content): Promise<Packed> {
  const bytes = await promisify(gzip)(JSON.stringify(content));
  if (bytes.length <= limits.compressedBytes) return { text: bytes.toString("base64"), dependsOn: content.dependsOn };
  const why = `it has ${formatBytes(bytes.length)} after compression, and the limit is ${formatBytes(limits.compressedBytes)}`;
  throw invalidAt(`add-on ${name}`, why, splitRemedy);
}

export interface Changes {
  readonly addons: Addons;
  /** Stores an add-on with new content. */
  put(given: Pick<Wanted, "name" | "source" | "folder">, content: Packed): Promise<Wanted>;
  /** Gives the controller a new order for the stored content. */
  order(wanted: Wanted, order: Wanted["order"]): Promise<Wanted>;
  /** Changes what does not concern the controller. */
  annotate(wanted: Wanted): Promise<void>;
}

export interface RecordsDeps {
  readonly seal: () => Promise<Seal>;
  readonly now: () => number;
}

export type AddonRecords = ReturnType<typeof createAddonRecords>;

/** The add-ons in the datastore. Their content is sealed, because manifests and values contain secrets. */
export function createAddonRecords(datastore: Datastore, { seal, now }: RecordsDeps) {
  const store = createLedgerStore(datastore);
  const partKeys = ({ id, parts }: Wanted["content"]): readonly string[] =>
    Array.from({ length: parts }, (_, index) => `${addonContentPrefix}${id}/${index}`);

  async function summary(signal: AbortSignal) {
    const { kvs, revision } = await datastore.range({ prefix: summaryPrefix }, { signal });
    const below = <T>(prefix: string): T[] =>
      kvs.filter(({ key }) => Buffer.from(key).toString().startsWith(prefix)).map((kv) => storedOf<T>(kv).value);
    const reached = new Map(below<Reached>(reachedPrefix).map((each) => [each.name, each]));
    const addons: Addons = new Map(
      below<Wanted>(wantedPrefix).map((wanted) => [wanted.name, { wanted, reached: reached.get(wanted.name) }]),
    );
    return { addons, removed: [...reached.values()].filter(({ name }) => !addons.has(name)), revision };
  }

  /** Deletes replaced content, the parts that an interrupted write left, and old outcomes of removals. */
  async function collectGarbage(signal: AbortSignal): Promise<void> {
    const { addons, removed } = await summary(signal);
    const used = new Set([...addons.values()].flatMap(({ wanted }) => partKeys(wanted.content)));
    const keys = [
      ...(await store.keys(addonContentPrefix, signal)).filter((key) => !used.has(key)),
      ...removed.filter(({ at }) => now() - at > removedMs).map(({ name }) => reachedPrefix + name),
    ];
    for (const key of keys) await store.write([{ key, value: undefined }], signal);
  }

  /** Runs one change of the add-ons at a time in the whole cluster. */
  function change<T>(signal: AbortSignal, work: (changes: Changes, signal: AbortSignal) => Promise<T>): Promise<T> {
    return withClusterLock(datastore, { name: "change-addons", signal, waitMs: lockMs }, async (held) => {
      const { addons } = await summary(held);
      const write = async (wanted: Wanted): Promise<Wanted> => {
        await store.write([{ key: wantedPrefix + wanted.name, value: wanted }], held);
        return wanted;
      };
      const put: Changes["put"] = async (given, { text, dependsOn }) => {
        refuseUnfit(given.name, dependsOn, addons);
        const content = { id: randomUUID(), parts: Math.ceil(text.length / partLength) };
        const sealer = await seal();
        for (const [index, key] of partKeys(content).entries()) {
          const part = text.slice(index * partLength, (index + 1) * partLength);
          await store.write([{ key, value: sealer.seal(part, key) }], held);
        }
        return write({ ...given, id: randomUUID(), content, dependsOn, order: "apply", at: now() });
      };
      const order: Changes["order"] = (wanted, next) => write({ ...wanted, id: randomUUID(), order: next, at: now() });
      const result = await work({ addons, put, order, annotate: async (wanted) => void (await write(wanted)) }, held);
      await collectGarbage(held);
      return result;
    });
  }

  return {
    change,
    summary,

    /** Yields all add-ons now and after each change. */
    async *follow(signal: AbortSignal): AsyncGenerator<Addons> {
      const { addons, revision } = await summary(signal);
      yield addons;
      for await (const { kind } of datastore.watch({ prefix: summaryPrefix }, { from: revision + 1, signal })) {
        if (kind === "events") yield (await summary(signal)).addons;
      }
    },

    async content({ name, content }: Wanted, signal: AbortSignal): Promise<Content> {
      const sealer = await seal();
      let text = "";
      for (const key of partKeys(content)) {
        const part = await store.read<string>(key, signal);
        if (part === undefined) throw new AppError("unavailable", `cannot read the add-on ${name}: it was replaced`);
        text += sealer.open(part.value, key);
      }
      return JSON.parse((await promisify(gunzip)(Buffer.from(text, "base64"))).toString()) as Content;
    },

    reach: (reached: Reached, signal: AbortSignal) =>
      store.write([{ key: reachedPrefix + reached.name, value: reached }], signal),

    inventory: async (name: string, signal: AbortSignal): Promise<Inventory> =>
      (await store.read<Inventory>(inventoryPrefix + name, signal))?.value ?? { objects: [], releases: [] },

    writeInventory: (name: string, value: Inventory, signal: AbortSignal) =>
      store.write([{ key: inventoryPrefix + name, value }], signal),

    /** Ends a removal, unless the add-on was applied again meanwhile. */
    forget: ({ name, id }: Wanted, kept: readonly string[], signal: AbortSignal) =>
      change(signal, async ({ addons }, held) => {
        if (addons.get(name)?.wanted.id !== id) return;
        const value: Reached = { name, id, state: "removed", message: "", kept, at: now() };
        const gone = [wantedPrefix, inventoryPrefix].map((prefix): Write => ({ key: prefix + name, value: undefined }));
        await store.write([...gone, { key: reachedPrefix + name, value }], held);
      }),
  };
}

function refuseUnfit(name: string, dependsOn: readonly string[], addons: Addons): void {
  if (!addons.has(name) && addons.size >= maxAddons) {
    throw invalidAt(`add-on ${name}`, `the cluster has ${maxAddons} add-ons already`, "Remove or combine some.");
  }
  const others = [...addons].map(([other, { wanted }]) => [other, wanted.dependsOn] as const);
  const cycle = findCycle(name, new Map([...others, [name, dependsOn]]));
  if (cycle === undefined) return;
  throw invalidAt(`add-on ${name}`, `it closes the cycle ${cycle.join(" → ")}`, "Remove one dependency.");
}

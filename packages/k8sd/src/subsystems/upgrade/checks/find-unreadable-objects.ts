import { createReadStream } from "node:fs";
import { join } from "node:path";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import type { Obstacle } from "./compare-versions.ts";

/** A Go program contains the paths of its packages. Final versions are never removed. */
const apiPackage = /k8s\.io\/api\/([a-z]+\/v\d+(?:alpha|beta)\d+)(?!\d)/g;
const longestPath = 64;

const registry = "/registry/";
const registryEnd = "/registry0";
const pageSize = 100;
const shownNames = 3;
/** Magic bytes of an object in protobuf, and the field with its type. Custom resources are JSON, and no part of Kubernetes. */
const head = Buffer.from("k8s\0\n", "latin1");

/**
 * Finds objects that another Kubernetes cannot read. The datastore has each object in the version of its API in which it was last
 * written. After an upgrade to a Kubernetes without that version, it can be neither listed nor deleted, and neither can its namespace.
 */
export function findUnreadableObjects(datastore: () => Promise<Pick<Datastore, "range">>) {
  /** By path of kube-apiserver. Reading its 140 MB takes most of a second. */
  const known = new Map<string, ReadonlySet<string>>();

  async function versionsOf(folder: string): Promise<ReadonlySet<string>> {
    const program = join(folder, "kube-apiserver");
    const before = known.get(program);
    if (before !== undefined) return before;
    const versions = (await exists(program)) ? await readApiVersions(program) : new Set<string>();
    known.set(program, versions);
    return versions;
  }

  /** @param folders with the programs of the present and of the other Kubernetes */
  return async (folders: readonly [string, string], signal: AbortSignal): Promise<readonly Obstacle[]> => {
    const [before, after] = [await versionsOf(folders[0]), await versionsOf(folders[1])];
    const removed = new Set([...before].filter((version) => after.size > 0 && !after.has(version)));
    if (removed.size === 0) return [];
    const found = await findObjects(await datastore(), removed, signal);
    return [...found].map(([version, names]) => {
      const more = names.length > shownNames ? ` and ${names.length - shownNames} more` : "";
      const list = `${names.slice(0, shownNames).join(", ")}${more}`;
      return {
        reason: `the new Kubernetes cannot read objects of ${version}: ${list}`,
        remedy:
          "Write them again with 'k8s kubectl get KIND -A -o json | k8s kubectl replace -f -'. If they are still named after a minute, save and delete them, and create them in a newer version after the upgrade.",
      };
    });
  };
}

export async function readApiVersions(program: string): Promise<ReadonlySet<string>> {
  const versions = new Set<string>();
  let rest = "";
  for await (const chunk of createReadStream(program, { encoding: "latin1", highWaterMark: 1024 ** 2 })) {
    const text = `${rest}${chunk}`;
    for (const [, version = ""] of text.matchAll(apiPackage)) versions.add(version);
    rest = text.slice(-longestPath);
  }
  return versions;
}

/** @returns names of objects, by the version in which they were written */
async function findObjects(
  datastore: Pick<Datastore, "range">,
  versions: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const groups = new Set([...versions].map((version) => version.split("/")[0]));
  const found = new Map<string, string[]>();
  const page = async (from: string, end: string, limit: number) =>
    (await datastore.range({ from, end }, { limit, signal })).kvs.map(({ key, value }) => {
      const apiVersion = apiVersionOf(value);
      return { key: Buffer.from(key).toString(), apiVersion, api: packageOf(apiVersion) };
    });

  for (let from = registry; ; ) {
    const [first] = await page(from, registryEnd, 1);
    if (first === undefined) return found;
    const kind = first.key.split("/", 3).join("/");
    // "0" comes after "/".
    const end = `${kind}0`;
    for (let at = first.key; groups.has(first.api.split("/")[0]); ) {
      const objects = await page(at, end, pageSize);
      for (const { key, apiVersion, api } of objects) {
        if (versions.has(api)) found.set(apiVersion, [...(found.get(apiVersion) ?? []), key.slice(registry.length)]);
      }
      if (objects.length < pageSize) break;
      at = `${objects.at(-1)?.key}\0`;
    }
    from = end;
  }
}

/** "" for an object that is not in protobuf. */
function apiVersionOf(value: Uint8Array): string {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  if (!bytes.subarray(0, head.length).equals(head)) return "";
  // The length of the type, the number of its first field, and that field's length.
  const begin = head.length + 3;
  return bytes.toString("latin1", begin, begin + (bytes[begin - 1] ?? 0));
}

/** For "scheduling.k8s.io/v1alpha2", this is "scheduling/v1alpha2". */
const packageOf = (apiVersion: string): string => apiVersion.replace(/\.[^/]*/, "");

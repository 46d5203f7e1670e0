import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import type { CephCommand } from "./ceph-command.ts";
import type { Ceph, CephPlaces } from "./objects.ts";

interface Pool {
  readonly pool_name: string;
  readonly type: number;
  readonly application_metadata: Readonly<Record<string, unknown>>;
}

interface WantedPlaces extends CephPlaces {
  /** Whether to create a missing pool. Default: only without a name, which may have a typing error. */
  readonly rbdPoolAutoCreate?: boolean | undefined;
}

export const defaultPool = "k8s-rbd";
export const defaultFileSystem = "cephfs";

const replicated = 1;
/** The driver for CephFS keeps its volumes in this subvolume group, and does not create it. */
export const volumeGroup = "csi";

/**
 * Finds the pool and the file system for volumes.
 * @returns what there is, and why a default is missing
 * @throws AppError when something is missing that was named, or everything
 */
export async function findPlaces(
  { fsid }: Pick<Ceph, "fsid">,
  wanted: WantedPlaces,
  ceph: CephCommand,
): Promise<CephPlaces & { readonly missing: readonly string[] }> {
  const found = (await ceph("osd", "dump")) as { readonly fsid: string; readonly pools: readonly Pool[] };
  if (found.fsid !== fsid)
    throw new AppError(
      "invalid",
      `its monitors belong to the cluster ${found.fsid}, not to ${fsid} of the configuration`,
    );
  const missing: string[] = [];
  const find = async (name: string | undefined, search: () => Promise<string>) => {
    try {
      return await search();
    } catch (error) {
      if (name !== undefined) throw error;
      missing.push(errorText(error));
      return undefined;
    }
  };
  const rbdPool = await find(wanted.rbdPool, () => findPool(wanted, found.pools, ceph));
  const fsName = await find(wanted.fsName, async () => {
    const name = await findFileSystem(wanted.fsName, ceph);
    await ensureVolumeGroup(name, ceph);
    return name;
  });
  if (rbdPool === undefined && fsName === undefined) throw new AppError("invalid", missing.join("; "));
  return { rbdPool, fsName, missing };
}

async function findPool(wanted: WantedPlaces, pools: readonly Pool[], ceph: CephCommand): Promise<string> {
  const { rbdPool: name = defaultPool, rbdPoolAutoCreate = wanted.rbdPool === undefined } = wanted;
  const pool = pools.find(({ pool_name }) => pool_name === name);
  if (pool !== undefined) {
    const uses = Object.keys(pool.application_metadata);
    if (uses.length > 0 && !uses.includes("rbd"))
      throw new AppError("invalid", `the pool ${name} belongs to ${uses.join(", ")}`);
    if (pool.type !== replicated)
      throw new AppError("invalid", `the pool ${name} is erasure-coded, and block devices need a replicated one`);
    if (uses.length === 0 && rbdPoolAutoCreate) {
      // An interrupted run may have created the pool.
      await ceph("osd", "pool", "application", "enable", name, "rbd").catch(() => {
        // The user may lack this right, and volumes work without the tag.
      });
    }
    return name;
  }
  if (!rbdPoolAutoCreate)
    throw new AppError(
      "invalid",
      `there is no pool ${name}. Create it with 'ceph osd pool create ${name} && rbd pool init ${name}'`,
    );
  try {
    await ceph("osd", "pool", "create", name);
    await ceph("osd", "pool", "application", "enable", name, "rbd");
  } catch (error) {
    throw new AppError("invalid", `there is no pool ${name}, and it cannot be created: ${errorText(error)}`);
  }
  return name;
}

async function findFileSystem(wanted: string | undefined, ceph: CephCommand): Promise<string> {
  const all = ((await ceph("fs", "ls")) as readonly { readonly name: string }[]).map(({ name }) => name);
  const name = wanted ?? (all.length === 1 ? all[0] : undefined) ?? defaultFileSystem;
  if (all.includes(name)) return name;
  const remedy = all.length === 0 ? `Create it with 'ceph fs volume create ${name}'` : `There are ${all.join(", ")}`;
  throw new AppError("invalid", `there is no file system ${name}. ${remedy}`);
}

async function ensureVolumeGroup(fsName: string, ceph: CephCommand): Promise<void> {
  try {
    const groups = ((await ceph("fs", "subvolumegroup", "ls", fsName)) ?? []) as readonly { readonly name: string }[];
    // Creating an existing group would reset its mode and owner.
    if (groups.some(({ name }) => name === volumeGroup)) return;
    await ceph("fs", "subvolumegroup", "create", fsName, volumeGroup);
  } catch (error) {
    throw new AppError(
      "invalid",
      `the subvolume group ${volumeGroup} of ${fsName} cannot be found or created: ${errorText(error)}. Check that Ceph's manager runs, and that the user has the right mgr 'allow rw'`,
      { cause: error },
    );
  }
}

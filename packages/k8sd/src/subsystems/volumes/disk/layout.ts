import { basename, dirname, isAbsolute, join, normalize } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";

/**
 * A volume's files on its node. Pods get a directory inside the mount, so they cannot start while it is unmounted, and do not see
 * `lost+found`.
 *
 *   HOME/disk.img, HOME/mount/data   a volume with a size
 *   HOME/data                        a directory
 *   HOME                             a directory of Local Path Provisioner
 */
export interface Layout {
  readonly home: string;
  /** The directory that Pods get. */
  readonly path: string;
  readonly image?: Image;
}

export interface Image {
  readonly file: string;
  readonly mount: string;
}

/** A home starts with the name of its PersistentVolume. */
const homeName = /^pvc-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/;

export function imageLayout(home: string): Required<Layout> {
  const mount = join(home, "mount");
  return { home, path: join(mount, "data"), image: { file: join(home, "disk.img"), mount } };
}

export const directoryLayout = (home: string): Layout => ({ home, path: join(home, "data") });

/** @returns undefined for a path that is not a volume's */
export function findLayout(path: string): Layout | undefined {
  if (!isAbsolute(path) || normalize(path) !== path) return undefined;
  return [{ home: path, path }, directoryLayout(dirname(path)), imageLayout(dirname(dirname(path)))].find(
    (layout) => layout.path === path && homeName.test(basename(layout.home)),
  );
}

/** Refuses other paths, so that k8sd reads, mounts and deletes only volumes. */
export function layoutOf(path: string): Layout {
  const layout = findLayout(path);
  if (layout !== undefined) return layout;
  throw new AppError("invalid", `cannot use ${JSON.stringify(path)}: it is not the path of a volume`, {
    field: "path",
    remedy: "See 'k8s volumes'.",
  });
}

export const volumeNameOf = ({ home }: Layout): string => homeName.exec(basename(home))?.[0] ?? "";

import { exists, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import type { TextFileSpec } from "@k8sd/lib/write-file.ts";
import { isOwnPlugin } from "../../core/host/node-directories.ts";
import type { Paths } from "../../core/host/paths.ts";
import { hasSameContent } from "../../core/host/services/file-content.ts";
import { isWithin } from "../../core/node/create-files.ts";

/**
 * True for a file that k8sd created in a directory that it shares with other tools, and that one of them has replaced since.
 * Call it after the removal of containerd's service, which deletes the files that still have k8sd's latest content.
 * @param written the files as k8sd created them, for a setup that ended before it recorded them
 */
export async function isTakenOver(path: string, paths: Paths, written: readonly TextFileSpec[] = []): Promise<boolean> {
  if (isWithin(path, paths.cniBin)) return (await exists(path)) && !(await isOwnPlugin(path));
  if (![paths.containerd.configDir, paths.cniConf, paths.systemdUnits].some((place) => isWithin(path, place))) {
    return false;
  }
  const text = await readTextOrEmpty(path);
  const ours = written.find((file) => file.path === path)?.content ?? "";
  return text.trim() !== "" && !hasSameContent(path, text, ours);
}

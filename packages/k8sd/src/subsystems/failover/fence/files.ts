import { mkdir, rename, rm, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { exists, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { removeFile, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { Paths } from "../../../core/host/paths.ts";
import type { FoundWatchdog } from "./watchdog.ts";

/** What the guard leaves for its successor, for k8sd, and for `run-service`, which holds kubelet back while a node is armed without a permit. */
export interface FenceFiles {
  /** True from before the node's promise until it is withdrawn, also across a reboot. */
  isArmed(): Promise<boolean>;
  arm(): Promise<void>;
  disarm(): Promise<void>;
  /** The start of the last renewal, in milliseconds since the boot; undefined while the Pods must not run. */
  permit(): Promise<number | undefined>;
  setPermit(renewedAt: number | undefined): Promise<void>;
  watchdog(): Promise<FoundWatchdog | undefined>;
  setWatchdog(found: FoundWatchdog | undefined): Promise<void>;
  /** On a control plane: URLs of the other API servers. k8sd writes them. */
  servers(): Promise<readonly string[] | undefined>;
  setServers(urls: readonly string[] | undefined): Promise<void>;
  /** Why the API server refuses the node's promise. */
  refusal(): Promise<string | undefined>;
  setRefusal(reason: string | undefined): Promise<void>;
}

export function createFenceFiles({ fence }: Pick<Paths, "fence">): FenceFiles {
  async function read<T>(path: string): Promise<T | undefined> {
    const text = await readTextOrEmpty(path);
    return text === "" ? undefined : (JSON.parse(text) as T);
  }

  /** These files are in memory, so that a stalled disk does not stall the guard. */
  async function write(path: string, value: unknown): Promise<void> {
    if (value === undefined) return rm(path, { force: true });
    if ((await readTextOrEmpty(path)) === JSON.stringify(value)) return;
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await writeFile(`${path}.tmp`, JSON.stringify(value), { mode: 0o600 });
    await rename(`${path}.tmp`, path);
  }

  return {
    isArmed: () => exists(fence.armed),
    arm: () => writeFileAtomic({ path: fence.armed, content: "", mode: 0o600 }),
    disarm: async () => {
      await removeFile(fence.armed);
      await write(fence.permit, undefined);
    },
    permit: () => read(fence.permit),
    setPermit: (renewedAt) => write(fence.permit, renewedAt),
    watchdog: () => read(fence.watchdog),
    setWatchdog: (found) => write(fence.watchdog, found),
    servers: () => read(fence.servers),
    setServers: (urls) => write(fence.servers, urls),
    refusal: () => read(fence.refusal),
    setRefusal: (reason) => write(fence.refusal, reason),
  };
}

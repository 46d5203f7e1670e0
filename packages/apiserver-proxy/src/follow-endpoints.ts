import { type FSWatcher, watch } from "node:fs";
import { readFile } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { errorText } from "@k8sd/lib/app-error.ts";
import type { Logger } from "pino";
import { type Endpoint, parseEndpoints } from "./endpoints-file.ts";

export interface FollowOptions {
  readonly path: string;
  /** How often the file is read even without a notification. 0 means never. */
  readonly refreshMs: number;
}

/** A single change of the file causes several notifications. */
const debounceMs = 20;

/** Calls `changed` with the endpoints now and after each change of the file. An invalid file is logged and ignored. */
export async function followEndpoints(
  options: FollowOptions,
  log: Logger,
  changed: (endpoints: readonly Endpoint[]) => void,
): Promise<{ stop(): void }> {
  const { path, refreshMs } = options;
  let text: string | undefined;
  let lastProblem: string | undefined;
  let debounce: NodeJS.Timeout | undefined;
  let watcher: FSWatcher | undefined;
  let reading: Promise<void> | undefined;
  let readAgain = false;
  let watchFailed = false;

  async function read(): Promise<void> {
    try {
      const now = await readFile(path, "utf8");
      if (now === text) return;
      const endpoints = parseEndpoints(now);
      text = now;
      lastProblem = undefined;
      log.info({ endpoints: endpoints.map((endpoint) => endpoint.text) }, "API servers");
      changed(endpoints);
    } catch (error) {
      const reason = errorText(error);
      if (reason === lastProblem) return;
      lastProblem = reason;
      log.error({ path, reason, known: text !== undefined }, "Invalid endpoints file, keeping the known endpoints");
    }
  }

  /** Reads the file once more if it changes during a read. */
  async function refresh(): Promise<void> {
    readAgain = true;
    reading ??= (async () => {
      while (readAgain) {
        readAgain = false;
        await read();
      }
      reading = undefined;
    })();
    await reading;
  }

  /** Watches the directory, because each change replaces the file with a new one. */
  function startWatching(): void {
    if (watcher !== undefined) return;
    try {
      const opened = watch(dirname(path), { persistent: false }, (_event, name) => {
        if (name !== null && name !== basename(path)) return;
        clearTimeout(debounce);
        debounce = setTimeout(() => void refresh(), debounceMs);
      });
      opened.on("error", () => {
        opened.close();
        if (watcher === opened) watcher = undefined;
      });
      watcher = opened;
      watchFailed = false;
    } catch (error) {
      // The directory is missing, or the system has no inotify watches left. The next refresh tries again.
      if (watchFailed) return;
      watchFailed = true;
      log.warn({ path, reason: errorText(error), refreshMs }, "Watching the endpoints file failed");
    }
  }

  startWatching();
  await refresh();
  const interval =
    refreshMs === 0
      ? undefined
      : setInterval(() => {
          startWatching();
          void refresh();
        }, refreshMs).unref();
  return {
    stop() {
      clearInterval(interval);
      clearTimeout(debounce);
      watcher?.close();
    },
  };
}

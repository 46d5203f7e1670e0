/** Argument that starts the worker instead of the daemon. */
export const snapshotWorker = "snapshot-worker";

/** The command of this program with its Node.js and options. */
export function workerArgv(): readonly string[] {
  return [process.execPath, ...process.execArgv, process.argv[1] ?? "", snapshotWorker];
}

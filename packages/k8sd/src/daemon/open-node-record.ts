import { statSync } from "node:fs";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { exists, namesIn } from "@k8sd/lib/read-file.ts";
import type { Logger } from "pino";
import type { Paths } from "../core/host/paths.ts";
import type { Notices } from "../core/node/notices.ts";
import type { Journal } from "../core/node-db/journal.ts";
import { type NodeDb, openNodeDb } from "../core/node-db/node-db.ts";
import { isCorruption, rebuildNodeDb } from "../core/node-db/rebuild-node-db.ts";
import { keepSpareRecord, spareRecordPath } from "../core/node-db/spare-record.ts";

export interface RecordDeps {
  readonly log: Logger;
  readonly notices: Pick<Notices, "set">;
  readonly stack: AsyncDisposableStack;
  /** Ends the daemon, whose next start rebuilds the database. */
  readonly onLost: () => void;
}

const lookMs = 10_000;

/** Opens `node.db`, rebuilds it when it is lost, and keeps the copy for that up to date. */
export async function openNodeRecord(paths: Paths, { log, notices, stack, onLost }: RecordDeps): Promise<NodeDb> {
  const { nodeDb: path } = paths;
  const spare = spareRecordPath(paths);
  const lost = await rebuildNodeDb(path, spare, Date.now());
  if (lost !== undefined) log.error({ path, ...lost }, "The database of this node is lost");
  if (lost?.isRebuilt) {
    const kept = lost.keptAs === undefined ? "" : ` The old file is kept as ${lost.keptAs}.`;
    const message = `${path} was ${lost.state}, and k8sd has rebuilt it without the audit log and the list of operations.${kept} Check the disk`;
    notices.set("NodeRecordIntact", { reason: "Rebuilt", message, harmless: true });
  }
  const db = stack.use(openNamed(path));
  const keeper = stack.use(keepSpareRecord(db, spare, log));
  await keeper.update();

  const isIntact = watchFile(db, path);
  const look = async (): Promise<void> => {
    if (!isIntact()) return onLost();
    if (keeper.isBehind() || !statSync(spare, { throwIfNoEntry: false })?.size) await keeper.update();
  };
  const timer = setInterval(() => {
    look().catch((error: unknown) => log.warn({ path, error: errorText(error) }, "Cannot check the database"));
  }, lookMs);
  stack.defer(() => clearInterval(timer));
  return db;
}

/** The errors of SQLite do not name the file. */
function openNamed(path: string): NodeDb {
  try {
    return openNodeDb(path);
  } catch (cause) {
    if (cause instanceof AppError) throw cause;
    throw new AppError("unavailable", `cannot open ${path}`, {
      cause,
      remedy: "Check that its disk works and has free space.",
    });
  }
}

/** Notices a file that was deleted, cut off, or covered by a mount. Does not open it, because closing it would release SQLite's locks. */
function watchFile(db: NodeDb, path: string): () => boolean {
  const opened = statSync(path);
  return () => {
    const now = statSync(path, { throwIfNoEntry: false });
    if (now?.ino !== opened.ino || now.dev !== opened.dev || now.size < opened.size) return false;
    try {
      db.prepare("SELECT id FROM node").get();
      return true;
    } catch (error) {
      return !isCorruption(error);
    }
  };
}

/** Returns the error for a machine that was set up as a node, and has neither the database nor the copy of its record. */
export async function findLostRecord(paths: Paths, journal: Pick<Journal, "latest">): Promise<AppError | undefined> {
  const isSetUp = (await exists(paths.kubeconfig.kubelet)) && (await namesIn(paths.appliedArgs)).length > 0;
  if (!isSetUp || journal.latest(1).length > 0) return undefined;
  const files = `${paths.nodeDb} and its copy in ${paths.spare}`;
  return new AppError("conflict", `cannot read the record of this node: ${files} are missing or damaged`, {
    remedy:
      "Its services and their data are untouched. Mount the disk with these files, or stop k8sd and put them back from a backup of this machine. Without one, replace the node: join another machine, or restore a snapshot on it.",
  });
}

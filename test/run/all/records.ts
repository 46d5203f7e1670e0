import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

/** The last run of a file that was not interrupted. */
export interface FileRecord {
  readonly seconds: number;
  /** The number of tests that passed. */
  readonly passed: number;
  /** The state of the source tree, if no test failed or was skipped. */
  readonly passedIn?: string | undefined;
}

const directory = "dist/test-all";

export const logOf = (path: string): string => join(directory, `${path}.log`);
const recordOf = (path: string): string => join(directory, `${path}.json`);

/** Returns records by the path of their test file. A file with a missing or damaged record simply runs again. */
export async function readRecords(paths: readonly string[]): Promise<Map<string, FileRecord>> {
  const records = new Map<string, FileRecord>();
  for (const path of paths) {
    const record: Partial<FileRecord> | undefined = await readFile(recordOf(path), "utf8")
      .then(JSON.parse)
      .catch(() => undefined);
    if (typeof record?.seconds === "number" && typeof record.passed === "number")
      records.set(path, record as FileRecord);
  }
  return records;
}

export async function writeRecord(path: string, record: FileRecord): Promise<void> {
  await mkdir(dirname(recordOf(path)), { recursive: true });
  await writeFile(recordOf(path), JSON.stringify(record));
}

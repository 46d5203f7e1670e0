import { open } from "node:fs/promises";
import type { Readable } from "node:stream";
import { finished } from "node:stream/promises";

/**
 * Appends a stream to a file. After a broken connection the file contains everything that had arrived, so that each attempt makes
 * progress.
 * @param tell receives the size of each written chunk
 */
export async function appendToFile(
  path: string,
  content: Readable,
  signal: AbortSignal,
  tell: (bytes: number) => void,
): Promise<void> {
  // Not awaited: data that is not consumed before the connection ends is lost.
  const opened = open(path, "a", 0o600);
  let written: Promise<unknown> = opened;
  const fail = (error: unknown): void => {
    content.destroy(error instanceof Error ? error : new Error(String(error)));
  };
  opened.catch(fail);
  content.on("data", (piece: Buffer) => {
    content.pause();
    written = opened.then(async (file) => {
      await file.appendFile(piece);
      tell(piece.length);
      content.resume();
    });
    written.catch(fail);
  });
  try {
    await finished(content, { signal });
  } finally {
    content.destroy();
    await written.finally(async () => (await opened).close());
  }
}

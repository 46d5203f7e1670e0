import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { execa } from "execa";

/** Identifies the commit together with all uncommitted changes and new files. Undefined outside of a Git repository. */
export async function sourceState(): Promise<string | undefined> {
  const git = async (...args: string[]): Promise<string> =>
    (await execa("git", ["--no-optional-locks", ...args], { timeout: 120_000 })).stdout;
  try {
    const hash = createHash("sha256").update(await git("diff", "--binary", "--no-ext-diff", "HEAD"));
    const untracked = await git("ls-files", "-z", "--others", "--exclude-standard");
    for (const path of untracked.split("\0").filter((each) => each !== "")) {
      // A dangling link or a nested repository has no content to read.
      hash.update(`\0${path}\0`).update(await readFile(path).catch(() => ""));
    }
    return `${await git("rev-parse", "HEAD")}-${hash.digest("hex").slice(0, 16)}`;
  } catch {
    return undefined;
  }
}

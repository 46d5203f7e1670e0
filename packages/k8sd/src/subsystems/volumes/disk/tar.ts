import { spawn } from "node:child_process";
import { once } from "node:events";
import { PassThrough, type Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { dropOomProtection } from "../../../core/host/oom-score.ts";

const faithful = ["--numeric-owner", "--acls", "--xattrs", "--xattrs-include=*", "--blocking-factor=512", "--file=-"];
const maxErrorCharacters = 600;

/** Starts GNU tar. `ended` resolves to the reason of a failure. */
function startTar(args: readonly string[], signal: AbortSignal) {
  const env = { ...process.env, LC_ALL: "C", TAR_OPTIONS: "" };
  const child = spawn("tar", [...faithful, ...args], { env, signal, killSignal: "SIGKILL" });
  dropOomProtection(child.pid);
  let errors = "";
  child.stderr.on("data", (data: Buffer) => {
    errors = (errors + data.toString()).slice(0, maxErrorCharacters);
  });
  const ended: Promise<string | undefined> = once(child, "close").then(
    ([code]) => (code === 0 ? undefined : errors.trim().split("\n").slice(0, 2).join("; ") || "tar was killed"),
    errorText,
  );
  return { child, ended };
}

/** The files of a directory as an archive. The stream fails unless tar has read them all. */
export function pack(directory: string, signal: AbortSignal): Readable {
  const args = ["--create", "--format=posix", "--sparse", "--warning=no-file-ignored", "--directory", directory, "."];
  const { child, ended } = startTar(args, signal);
  const archive = child.stdout.pipe(new PassThrough(), { end: false });
  archive.once("close", () => {
    child.stdout.destroy();
    child.kill("SIGKILL");
  });
  void ended.then((failure) => (failure === undefined ? archive.end() : archive.destroy(new Error(failure))));
  return archive;
}

/** GNU tar refuses names that lead out of the directory, and creates links that do so last. */
export async function unpack(archive: AsyncIterable<Buffer>, directory: string, signal: AbortSignal): Promise<void> {
  const args = ["--extract", "--same-owner", "--same-permissions", "--read-full-records", "--ignore-zeros"];
  const { child, ended } = startTar([...args, "--warning=no-timestamp", "--directory", directory], signal);
  child.stdout.resume();
  const lost = await pipeline(archive, child.stdin, { signal }).then(() => undefined, errorText);
  const failure = await ended;
  signal.throwIfAborted();
  const reasons = [lost, failure].filter((reason) => reason !== undefined);
  if (reasons.length > 0) throw new AppError("conflict", `cannot copy the files: ${reasons.join("; ")}`);
}

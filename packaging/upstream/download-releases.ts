/**
 * Downloads the upstream programs into an installation whose archive does not contain them. install.sh runs it as
 * `download.js --to DIRECTORY [--mirror URL]`. The directory has a components.yaml.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { AppError, errorReport, errorText } from "@k8sd/lib/app-error.ts";
import { type Program, readManifest } from "./manifest.ts";
import { runCommand } from "./run-command.ts";
import { createDownloader, type Downloader } from "./sources/download.ts";
import { fromRelease } from "./sources/release.ts";
import type { SourceContext } from "./sources/source.ts";

/** Servers of releases are slow at times, and there is no other source. */
const patience = { answerMs: 30_000, stallMs: 60_000 };
const probeDeadlineMs = 20_000;
const attempts = 3;

export interface DownloadReleasesOptions {
  /** The directory of the installation. */
  readonly to: string;
  /** URL of a server that has the file https://HOST/PATH as HOST/PATH. */
  readonly mirror?: string;
  readonly signal: AbortSignal;
  readonly report: (line: string) => void;
}

export async function downloadReleases(options: DownloadReleasesOptions): Promise<void> {
  const { to, mirror, signal, report } = options;
  const { programs } = await readManifest(join(to, "components.yaml"));
  const scratch = await mkdtemp(join(to, ".download-"));
  const context = { tree: to, scratch, architecture: process.arch === "x64" ? "amd64" : process.arch, signal, report };
  try {
    for (const program of programs.filter(({ optional }) => !optional)) {
      report(`Downloading ${program.name} ${program.release?.version ?? program.version}`);
      await download(program, context, mirror);
      await probe(program, to, signal);
    }
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Tries again after an error of the network. */
async function download(program: Program, context: SourceContext, mirror: string | undefined): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    // Another attempt needs a new one, because it remembers servers that did not answer.
    const downloader = createDownloader(patience);
    const deps = { downloader: mirror === undefined ? downloader : mirrored(downloader, mirror), run: runCommand };
    try {
      await fromRelease(program, context, deps);
      return;
    } catch (error) {
      context.signal.throwIfAborted();
      if (attempt === attempts || !(error instanceof AppError && error.retryable)) throw error;
      context.report(`${errorText(error)}. Trying again`);
    }
  }
}

function mirrored(downloader: Downloader, mirror: string): Downloader {
  const base = mirror.replace(/\/*$/, "");
  const place = (url: string): string => url.replace(/^https:\//, base);
  return {
    text: (url, signal) => downloader.text(place(url), signal),
    file: (download) => downloader.file({ ...download, url: place(download.url) }),
  };
}

async function probe({ files: [file], probe: args }: Program, to: string, signal: AbortSignal): Promise<void> {
  if (file === undefined || args === undefined) return;
  await runCommand({ program: join(to, "bin", file), args, signal, deadlineMs: probeDeadlineMs });
}

async function main(): Promise<void> {
  const { values } = parseArgs({ options: { to: { type: "string" }, mirror: { type: "string", default: "" } } });
  const { to, mirror } = values;
  if (to === undefined) throw new AppError("invalid", "cannot download the programs: --to is missing");
  const stop = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"] as const) {
    process.on(name, () => stop.abort(new AppError("cancelled", "the download was stopped")));
  }
  await downloadReleases({
    to,
    ...(mirror === "" ? {} : { mirror }),
    signal: stop.signal,
    report: (line) => process.stdout.write(`${line}\n`),
  });
}

if (import.meta.main) {
  await main().catch((error: unknown) => {
    process.stderr.write(`${errorReport(error)}\n`);
    process.exitCode = 1;
  });
}

import { readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Helm } from "../charts/helm.ts";
import { readFiles } from "./read-files.ts";

export interface RemoteChart {
  readonly chart: string;
  readonly repo?: string | undefined;
  readonly version?: string | undefined;
  /** PEM. */
  readonly ca?: string | undefined;
  readonly isInsecure?: boolean | undefined;
  readonly isPlain?: boolean | undefined;
}

/** Shorter than a request to k8sd may take. */
const downloadMs = 50_000;

/** Downloads a chart with root's repositories and logins. */
export async function fetchChart(place: string, remote: RemoteChart, helm: Helm, signal: AbortSignal): Promise<Buffer> {
  const { chart, repo, version, ca } = remote;
  await using work = await helm.workspace();
  const caFile = join(work.path, "ca.pem");
  if (ca) await writeFile(caFile, ca);
  // Helm has no index of an OCI registry, so the chart needs its whole name.
  const isOci = repo?.startsWith("oci://") === true;
  const flags = [
    ...(repo && !isOci ? [`--repo=${repo}`] : []),
    ...(version ? [`--version=${version}`] : []),
    ...(ca ? [`--ca-file=${caFile}`] : []),
    ...(remote.isInsecure ? ["--insecure-skip-tls-verify"] : []),
    ...(remote.isPlain ? ["--plain-http"] : []),
  ];
  const name = isOci ? `${repo?.replace(/\/$/, "")}/${chart}` : chart;
  await work.runAsUser(["pull", `--destination=${work.path}`, ...flags, "--", name], {
    what: `${place}: cannot download the chart`,
    remedy: "Check its name, version and repository. Without network access, use the chart's archive.",
    timeoutMs: downloadMs,
    signal,
  });
  return await archiveIn(work.path);
}

export async function packageChart(directory: string, helm: Helm, signal: AbortSignal): Promise<Buffer> {
  await using work = await helm.workspace();
  await work.run(["package", `--destination=${work.path}`, "--", directory], {
    what: `${directory}: cannot package the chart`,
    timeoutMs: downloadMs,
    signal,
  });
  return await archiveIn(work.path);
}

/** Refuses what Helm cannot load. @returns the chart's name and version */
export async function inspectChart(place: string, archive: Buffer, helm: Helm, signal: AbortSignal): Promise<string> {
  await using work = await helm.workspace();
  const file = join(work.path, "chart.tgz");
  await writeFile(file, archive);
  const what = `${place}: cannot read the chart`;
  const text = await work.run(["show", "chart", file], { what, timeoutMs: downloadMs, signal });
  return ["name", "version"].map((key) => new RegExp(`^${key}: "?([^"\\n]*)`, "m").exec(text)?.[1]).join(" ");
}

async function archiveIn(directory: string): Promise<Buffer> {
  const names = (await readdir(directory, { withFileTypes: true })).filter((each) => each.isFile());
  const [file] = await readFiles(
    names.filter(({ name }) => name !== "ca.pem").map(({ name }) => join(directory, name)),
  );
  if (file === undefined) throw new AppError("internal", "cannot read the chart: Helm wrote no archive");
  return file.bytes;
}

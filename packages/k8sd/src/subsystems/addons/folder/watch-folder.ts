import { createHash } from "node:crypto";
import { type FSWatcher, watch } from "node:fs";
import { mkdir } from "node:fs/promises";
import { relative } from "node:path";
import { AppError, errorReport, errorText } from "@k8sd/lib/app-error.ts";
import { exists, readTextIfThere } from "@k8sd/lib/read-file.ts";
import { sleep, untilAborted, withDeadline } from "@k8sd/lib/wait.ts";
import { writeFileIfChanged } from "@k8sd/lib/write-file.ts";
import type { Logger } from "pino";
import type { Paths } from "../../../core/host/paths.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import type { Helm } from "../charts/helm.ts";
import { invalidAt } from "../content.ts";
import { type AddonRecords, type Addons, pack } from "../records.ts";
import { loadAddon } from "../source/load-addon.ts";
import { isChartArchive, isManifestFile, readFiles, type SourceFile } from "../source/read-files.ts";
import { listEntries } from "./entries.ts";
import { planEntry } from "./plan-folder.ts";

/** What this node has to say about the entries of its folder, by the name of the add-on. */
export type FolderFindings = Map<
  string,
  { readonly isRefused: boolean; readonly message: string; readonly at: number }
>;

export interface FolderDeps {
  readonly paths: Pick<Paths, "addons" | "handledAddons">;
  readonly node: { readonly id: string; readonly name: string; readonly clusterId: string };
  readonly isMember: (id: string) => boolean;
  readonly records: () => Promise<AddonRecords>;
  readonly helm: Helm;
  readonly findings: FolderFindings;
  readonly log: Logger;
  readonly now: () => number;
}

/** Editors and rsync write in several steps, and may delete a file first. */
const settleMs = 2_000;
const retryMs = 30_000;

/** Stores the files of this control plane's folder as add-ons, whenever they change. */
export function watchFolder(deps: FolderDeps): Controller {
  return {
    name: "watch-folder",
    reconcile: async (signal) => {
      const changed = new AbortController();
      const watchers: FSWatcher[] = [];
      let isBlind = false;
      const visit = (path: string): void => {
        try {
          watchers.push(watch(path, () => changed.abort()).on("error", () => changed.abort()));
        } catch (error) {
          if (!isBlind) deps.log.warn({ path, error: errorText(error) }, "Cannot watch, polling");
          isBlind = true;
        }
      };
      try {
        await syncFolder(deps, visit, signal);
        const hasProblems = isBlind || [...deps.findings.values()].some(({ isRefused }) => isRefused);
        const woken = AbortSignal.any([signal, changed.signal]);
        await untilAborted(hasProblems ? withDeadline(woken, retryMs) : woken);
        await sleep(settleMs, signal);
        return 0;
      } finally {
        for (const watcher of watchers) watcher.close();
      }
    },
  };
}

async function syncFolder(deps: FolderDeps, visit: (path: string) => void, signal: AbortSignal): Promise<void> {
  const { paths, node, findings } = deps;
  const handled = await readHandled(deps);
  const refuse = (name: string, error: unknown): void => {
    signal.throwIfAborted();
    const message = errorReport(error);
    if (findings.get(name)?.message === message) return;
    deps.log.warn({ addon: name, error: message }, "Cannot use the folder's files");
    findings.set(name, { isRefused: true, message, at: deps.now() });
  };
  if (handled.size > 0 && !(await exists(paths.addons))) {
    const remedy = "The add-on stays. Restore the folder, or create it empty to remove its add-ons.";
    for (const name of handled.keys()) refuse(name, invalidAt(paths.addons, "the folder is missing", remedy));
    return;
  }
  await mkdir(paths.addons, { recursive: true, mode: 0o700 });
  visit(paths.addons);
  const entries = await listEntries(paths.addons);
  const names = new Set([...entries.keys(), ...handled.keys()]);
  for (const name of findings.keys()) if (!names.has(name)) findings.delete(name);
  if (names.size === 0) return;
  const records = await deps.records();
  const { addons } = await records.summary(signal);

  async function sync(name: string): Promise<void> {
    const [path, second] = entries.get(name) ?? [];
    if (second !== undefined) throw invalidAt(second, `${path} names the same add-on`, "Rename one of them.");
    const files = path === undefined ? undefined : await readEntry(path, visit);
    const digest = files && digestOf(files, paths.addons);
    const facts = { digest, handled: handled.get(name), nodeId: node.id, isMember: deps.isMember };
    const planFor = (all: Addons) => planEntry({ ...facts, wanted: all.get(name)?.wanted });
    const first = planFor(addons);
    if (first.kind === "refuse") throw invalidAt(path ?? name, ...refusals(name)[first.why]);
    const loaded = first.kind === "store" ? await loadAddon({ name, path }, deps.helm, signal, files) : undefined;
    const content = loaded && (await pack(name, loaded.content));
    if (first.kind !== "none") {
      await records.change(signal, async (changes) => {
        const [plan, wanted] = [planFor(changes.addons), changes.addons.get(name)?.wanted];
        if (plan.kind === "store" && loaded && content && digest) {
          const source = `${node.name}:${loaded.source}`;
          await changes.put({ name, source, folder: { digest, nodes: plan.nodes } }, content);
        } else if (plan.kind === "nodes" && wanted?.folder) {
          await changes.annotate({ ...wanted, folder: { ...wanted.folder, nodes: plan.nodes } });
        } else if (plan.kind === "remove" && wanted) await changes.order(wanted, "remove");
        else if (plan.kind !== "none") throw new AppError("unavailable", `the add-on ${name} has changed meanwhile`);
      });
    }
    if (digest === undefined) handled.delete(name);
    else handled.set(name, digest);
    if (loaded !== undefined || digest === undefined || findings.get(name)?.isRefused) findings.delete(name);
    if (loaded?.warnings.length)
      findings.set(name, { isRefused: false, message: loaded.warnings.join("; "), at: deps.now() });
  }

  await Promise.all([...names].map((name) => sync(name).catch((error: unknown) => refuse(name, error))));
  const content = JSON.stringify({ clusterId: node.clusterId, digests: Object.fromEntries(handled) });
  await writeFileIfChanged({ path: paths.handledAddons, content, mode: 0o600 });
}

const refusals = (name: string) =>
  ({
    taken: [`the add-on ${name} was not applied from the folder`, "Rename the file, or remove that add-on."],
    differs: ["another control plane has a later version", "Copy its files here, or delete these."],
  }) satisfies Record<string, [string, string]>;

async function readEntry(path: string, visit: (path: string) => void): Promise<readonly SourceFile[]> {
  const files = await readFiles([path], visit);
  if (files[0]?.path !== path || isManifestFile(path) || isChartArchive(path)) return files;
  throw invalidAt(
    path,
    "the file is neither a manifest nor a chart",
    "Let its name end in .yaml, .yml, .json or .tgz.",
  );
}

function digestOf(files: readonly SourceFile[], folder: string): string {
  const hash = createHash("sha256");
  for (const { path, bytes } of files) hash.update(`${relative(folder, path)}\0${bytes.length}\0`).update(bytes);
  return hash.digest("hex");
}

/** The digests that this node has stored or found stored. A damaged record counts as empty, which removes nothing. */
async function readHandled({ paths, node }: FolderDeps): Promise<Map<string, string>> {
  const text = await readTextIfThere(paths.handledAddons);
  try {
    const { clusterId, digests } = JSON.parse(text ?? "{}") as { clusterId?: string; digests: Record<string, string> };
    return new Map(clusterId === node.clusterId ? Object.entries(digests) : []);
  } catch {
    return new Map();
  }
}

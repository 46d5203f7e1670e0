import { basename, dirname, isAbsolute, resolve } from "node:path";
import type { AddonSource } from "@k8sd/api-types";
import { normalizeText } from "@k8sd/lib/decode-text.ts";
import { addonNameRule, addonProblems, chartTimeoutMs, isAddonName } from "../../../core/config/addons.ts";
import { throwProblems } from "../../../core/config/problems.ts";
import type { Helm } from "../charts/helm.ts";
import { type Chart, type Content, invalidAt, isRecord, limits, type Placed, splitRemedy } from "../content.ts";
import { idOf, keyOf, titleOf } from "../objects/object-id.ts";
import { fetchChart, inspectChart, packageChart } from "./fetch-chart.ts";
import { type DescribedChart, defaultTimeoutMs, describeCharts, isHelmObject } from "./helm-chart.ts";
import { parseManifests } from "./parse-manifests.ts";
import { parseYaml } from "./parse-yaml.ts";
import { isChartArchive, isManifestFile, readFiles, type SourceFile, textOf } from "./read-files.ts";

export interface Loaded {
  readonly name: string;
  /** Where the content came from, for people. */
  readonly source: string;
  readonly content: Content;
  readonly warnings: readonly string[];
}

/** For add-ons of the watched folder, which have no flags. */
const dependsOnAnnotation = "k8sd.io/depends-on";
const chartKeys = ["values", "values-files", "set", "chart-timeout"] as const;

/**
 * Reads and downloads all that an add-on consists of.
 * @param given the files at `source.path`, if the caller has read them
 */
export async function loadAddon(
  source: AddonSource,
  helm: Helm,
  signal: AbortSignal,
  given?: readonly SourceFile[],
): Promise<Loaded> {
  throwProblems(addonProblems(source));
  const { name, namespace = "default", "take-ownership": takesOwnership = false } = source;
  for (const each of [source.path ?? "/", ...(source["values-files"] ?? [])]) {
    if (!isAbsolute(each)) throw invalidAt(each, "the path is not absolute", "Give the whole path.");
  }
  const path = source.path === undefined ? undefined : resolve(source.path);
  const files = given ?? (await readFiles(path === undefined ? [] : [path]));
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  const place = path ?? withoutCredentials(source.chart ?? "manifests");
  const from = await chartOrigin({ ...source, path }, files, helm, signal);
  const all = from === undefined ? await readManifests({ ...source, path }, files, warn, signal) : [];
  const objects = all.filter((each) => !isHelmObject(each));
  const described =
    from === undefined
      ? describeCharts(all.filter(isHelmObject), namespace, warn)
      : [{ ...(await describeChart(source, signal)), place, from }];
  refuseRepeated(objects, described, namespace);
  const loaded = [];
  for (const chart of described) loaded.push(await loadChart(chart, helm, signal));
  const charts = loaded.map(({ chart }) => ({ ...chart, takesOwnership: takesOwnership || chart.takesOwnership }));
  const dependsOn = [...new Set([...(source["depends-on"] ?? []), ...all.flatMap(dependenciesOf)])];
  const titles = loaded.map(({ title }) => `chart ${title}`).join(", ");
  return {
    name,
    source: source.chart === undefined ? place + (titles && ` (${titles})`) : titles,
    content: { namespace, objects, charts, dependsOn, takesOwnership },
    warnings,
  };
}

const withoutCredentials = (url: string): string => url.replace(/\/\/[^/]*@/, "//").replace(/\?.*/, "");

/** @returns undefined for manifests */
async function chartOrigin(
  { chart, repo, version, path }: AddonSource,
  files: readonly SourceFile[],
  helm: Helm,
  signal: AbortSignal,
): Promise<DescribedChart["from"] | undefined> {
  if (chart !== undefined) return { chart, repo, version };
  if (path === undefined) return undefined;
  const isChart = files.some((file) => basename(file.path) === "Chart.yaml" && dirname(file.path) === path);
  if (isChart) return packageChart(path, helm, signal);
  return isChartArchive(path) ? files.find((file) => file.path === path)?.bytes : undefined;
}

async function describeChart(
  source: AddonSource,
  signal: AbortSignal,
): Promise<Omit<DescribedChart, "place" | "from">> {
  const values: string[] = [];
  for (const file of await readFiles(source["values-files"] ?? [])) {
    const text = textOf(file);
    await checkValues(file.path, text, signal);
    values.push(text);
  }
  return {
    name: source.name,
    namespace: source.namespace ?? "default",
    createsNamespace: true,
    values: [...values, ...(source.values === undefined ? [] : [JSON.stringify(source.values)])],
    setFlags: (source.set ?? []).map((pair) => `--set=${pair}`),
    timeoutMs: chartTimeoutMs(source["chart-timeout"] ?? "") ?? defaultTimeoutMs,
    takesOwnership: false,
  };
}

async function checkValues(file: string, text: string, signal: AbortSignal): Promise<void> {
  const odd = (await parseYaml(file, text, signal)).find(({ value }) => !isRecord(value));
  if (odd !== undefined) throw invalidAt(odd.place, "the values are not a map", "Write them as KEY: VALUE lines.");
}

async function loadChart({ from, ...rest }: DescribedChart, helm: Helm, signal: AbortSignal) {
  for (const text of rest.values) await checkValues(`${rest.place}: values`, text, signal);
  const archive = Buffer.isBuffer(from) ? from : await fetchChart(rest.place, from, helm, signal);
  const chart: Chart = { ...rest, archive: archive.toString("base64") };
  return { chart, title: await inspectChart(rest.place, archive, helm, signal) };
}

async function readManifests(
  source: AddonSource,
  files: readonly SourceFile[],
  warn: (text: string) => void,
  signal: AbortSignal,
): Promise<readonly Placed[]> {
  const { path = "manifests", manifests } = source;
  const unused = chartKeys.find((key) => source[key] !== undefined);
  if (unused !== undefined)
    throw invalidAt(path, `it is not a chart, so ${unused} has no effect`, "Remove the setting.");
  const objects = manifests === undefined ? [] : [...(await parseManifests(path, normalizeText(manifests), signal))];
  for (const file of files) refuseOtherTool(file.path);
  for (const file of files) {
    if (file.path === path || isManifestFile(file.path)) {
      for (const each of await parseManifests(file.path, textOf(file), signal)) objects.push(each);
    } else if (!/(\.md|\.txt|\/README|\/LICENSE)$/i.test(file.path)) {
      warn(`${file.path} is ignored: manifests end in .yaml, .yml or .json`);
    }
  }
  if (objects.length > limits.objects) throw invalidAt(path, `it has more than ${limits.objects} objects`, splitRemedy);
  // An editor or a full disk can leave an empty file, which must not delete everything.
  if (objects.length === 0) throw invalidAt(path, "it has no objects", "Add manifests, or remove the add-on.");
  return objects;
}

function refuseOtherTool(path: string): void {
  if (/^kustomization\.ya?ml$/.test(basename(path))) {
    const remedy = `Apply the output of 'k8s kubectl kustomize ${dirname(path)}'.`;
    throw invalidAt(path, "k8sd does not run Kustomize", remedy);
  }
  if (basename(path) === "Chart.yaml") {
    throw invalidAt(path, "a chart lies among manifests", `Make ${dirname(path)} an add-on of its own.`);
  }
}

function dependenciesOf({ place, object }: Placed): readonly string[] {
  const names = (object.metadata.annotations?.[dependsOnAnnotation] ?? "").split(/[\s,]+/).filter(Boolean);
  const odd = names.find((name) => !isAddonName(name));
  if (odd === undefined) return names;
  throw invalidAt(place, `${dependsOnAnnotation}: ${JSON.stringify(odd)} is not a name of an add-on`, addonNameRule);
}

function refuseRepeated(objects: readonly Placed[], charts: readonly DescribedChart[], namespace: string): void {
  const seen = new Map<string, string>();
  const ids = [
    ...objects.map(({ place, object }) => ({ place, id: idOf(object) })),
    ...charts.map((chart) => ({ place: chart.place, id: { ...chart, apiVersion: "helm", kind: "Release" } })),
  ];
  for (const { place, id } of ids) {
    const key = keyOf({ ...id, namespace: id.namespace ?? namespace });
    const first = seen.get(key);
    if (first !== undefined) throw invalidAt(place, `${titleOf(id)} is also in ${first}`, "Keep one of them.");
    seen.set(key, place);
  }
}

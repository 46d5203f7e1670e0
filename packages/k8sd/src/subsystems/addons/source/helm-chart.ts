import { z } from "zod";
import { addonNameRule, chartTimeoutMs, isAddonName } from "../../../core/config/addons.ts";
import { type Chart, invalidAt, isRecord, type Placed } from "../content.ts";
import type { RemoteChart } from "./fetch-chart.ts";

/** A chart whose archive may still have to be downloaded. */
export type DescribedChart = Omit<Chart, "archive"> & { readonly from: RemoteChart | Buffer };

export const defaultTimeoutMs = 300_000;

const values = { valuesContent: z.string().optional(), values: z.record(z.string(), z.json()).optional() };
const chartSpec = z.object({
  ...values,
  chart: z.string().optional(),
  repo: z.string().optional(),
  version: z.string().optional(),
  chartContent: z.string().optional(),
  targetNamespace: z.string().optional(),
  createNamespace: z.boolean().optional(),
  set: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])).optional(),
  timeout: z.string().optional(),
  repoCA: z.string().optional(),
  insecureSkipTLSVerify: z.boolean().optional(),
  plainHTTP: z.boolean().optional(),
  takeOwnership: z.boolean().optional(),
  /** Every chart can be installed before the Pod network. */
  bootstrap: z.boolean().optional(),
});
const configSpec = z.object(values);

const onHost = "Helm runs on the host, not in a Job";
const withoutEffect: Readonly<Record<string, string>> = {
  jobImage: onHost,
  backOffLimit: onHost,
  podSecurityContext: onHost,
  securityContext: onHost,
  helmVersion: "k8sd has one version of Helm",
  failurePolicy: "a failed upgrade always rolls back",
};
const remedies: Readonly<Record<string, string>> = {
  authSecret: "Run 'sudo k8s helm repo add' with the credentials, and name the chart REPOSITORY/NAME.",
  dockerRegistrySecret: "Run 'sudo k8s helm registry login' on this node.",
  repoCAConfigMap: "Put the certificate into spec.repoCA.",
  valuesSecrets: "Put the values into spec.valuesContent, which is stored encrypted.",
};

export const isHelmObject = ({ object }: Placed): boolean =>
  object.apiVersion === "helm.cattle.io/v1" && (object.kind === "HelmChart" || object.kind === "HelmChartConfig");

/** Translates the HelmChart and HelmChartConfig objects of k3s. */
export function describeCharts(
  objects: readonly Placed[],
  defaultNamespace: string,
  warn: (text: string) => void,
): readonly DescribedChart[] {
  const keyOf = ({ object: { metadata } }: Placed): string =>
    `${metadata.namespace ?? defaultNamespace}/${metadata.name}`;
  const charts = objects.filter(({ object }) => object.kind === "HelmChart");
  const configs = objects.filter(({ object }) => object.kind === "HelmChartConfig");
  const stray = configs.find((config) => !charts.some((chart) => keyOf(chart) === keyOf(config)));
  if (stray !== undefined) {
    const remedy = "Put both into one add-on. Built-in features are configured with 'k8s set'.";
    throw invalidAt(stray.place, `this add-on has no HelmChart ${keyOf(stray)} to configure`, remedy);
  }
  return charts.map((chart): DescribedChart => {
    const { place, object } = chart;
    const { name, namespace = defaultNamespace } = object.metadata;
    if (!isAddonName(name)) throw invalidAt(place, `${name} is not a valid name of a release`, addonNameRule);
    const spec = readSpec(chart, chartSpec, warn);
    const overrides = configs.filter((each) => keyOf(each) === keyOf(chart));
    const timeoutMs = spec.timeout === undefined ? defaultTimeoutMs : chartTimeoutMs(spec.timeout);
    if (timeoutMs === undefined) throw invalidAt(place, "spec.timeout is not between 1s and 24h", "Write it like 10m.");
    return {
      place,
      name,
      namespace: spec.targetNamespace || namespace,
      createsNamespace: spec.createNamespace === true,
      values: [spec, ...overrides.map((each) => readSpec(each, configSpec, warn))].flatMap((each) => [
        ...(each.valuesContent ? [each.valuesContent] : []),
        ...(each.values ? [JSON.stringify(each.values)] : []),
      ]),
      setFlags: Object.entries(spec.set ?? {}).map(([key, value]) => setFlag(key, value)),
      timeoutMs,
      takesOwnership: spec.takeOwnership === true,
      from: originOf(place, spec),
    };
  });
}

function originOf(place: string, spec: z.infer<typeof chartSpec>): DescribedChart["from"] {
  if (spec.chartContent) return Buffer.from(spec.chartContent, "base64");
  if (!spec.chart) throw invalidAt(place, "spec.chart is missing", "Set spec.chart or spec.chartContent.");
  if (spec.chart.includes("%{KUBERNETES_API}%")) {
    throw invalidAt(
      place,
      "the API server does not serve charts",
      "Put the archive into spec.chartContent, in base64.",
    );
  }
  const { chart, repo, version, repoCA: ca, insecureSkipTLSVerify: isInsecure, plainHTTP: isPlain } = spec;
  return { chart, repo, version, ca, isInsecure, isPlain };
}

/** As in k3s, text stays text unless it is a boolean or null, and a comma separates only the items of a list in braces. */
function setFlag(key: string, value: string | number | boolean): string {
  if (typeof value !== "string" || /^(true|false|null)$/i.test(value)) return `--set=${key}=${value}`;
  return `--set-string=${key}=${/^\{.*\}$/s.test(value) ? value : value.replaceAll(/(?<!\\),/g, "\\,")}`;
}

function readSpec<S extends z.ZodObject>({ place, object }: Placed, schema: S, warn: (text: string) => void) {
  const given = Object.entries(isRecord(object.spec) ? object.spec : {}).filter(([, value]) => value !== null);
  for (const [key] of given.filter(([each]) => !Object.hasOwn(schema.shape, each))) {
    if (Object.hasOwn(withoutEffect, key)) warn(`${place}: spec.${key} has no effect: ${withoutEffect[key]}`);
    else {
      const known = `The fields are ${Object.keys(schema.shape).join(", ")}.`;
      throw invalidAt(place, `spec.${key} is not supported`, (Object.hasOwn(remedies, key) && remedies[key]) || known);
    }
  }
  const { data, error } = schema.safeParse(Object.fromEntries(given));
  if (error === undefined) return data;
  const [{ path, message } = { path: [], message: "" }] = error.issues;
  const remedy = message.includes("expected string") ? "Put the value into quotes." : "Correct the value.";
  throw invalidAt(place, `spec.${path.join(".")}: ${message.replace("Invalid input: ", "")}`, remedy);
}

import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import {
  type Ingress,
  type IngressClass,
  ingressClasses,
  ingresses,
  type Manifest,
} from "../../../core/kube/resources.ts";
import type { Watch } from "../../../core/operations/on-objects.ts";
import { featureLabel } from "../common/compare-object.ts";
import { watch } from "../common/feature.ts";
import { type Lister, listAll } from "../common/list-all.ts";
import { isOurs } from "../common/ownership.ts";
import { writerOf } from "../common/patch-objects.ts";
import { controllers, ingressClass, isOfOtherTraefik } from "../traefik/names.ts";
import { fittingProvider, type Provider } from "./annotations.ts";

const defaultAnnotation = "ingressclass.kubernetes.io/is-default-class";
/** Older than `spec.ingressClassName`. */
export const classAnnotation = "kubernetes.io/ingress.class";

/** The classes of other distributions. Each exists only while an Ingress names it, so that users can install its controller. */
const aliases: ReadonlyMap<string, Provider> = new Map([
  ["nginx", "nginx"],
  ["public", "nginx"],
  ["traefik", "traefik"],
]);

export interface ClassifiedIngress {
  readonly ingress: Ingress;
  /** The class that it names, or that k8sd gives it. */
  readonly className: string | undefined;
  /** Undefined when k8sd does not serve it. */
  readonly provider: Provider | undefined;
}

export interface Classes {
  /** Without those of k8sd. */
  readonly classified: readonly ClassifiedIngress[];
  readonly ownClasses: readonly Manifest[];
  /** Of users and other controllers. */
  readonly otherClasses: readonly IngressClass[];
  /** The served classes, by name. */
  readonly providers: ReadonlyMap<string, Provider>;
  readonly allIngressClasses: boolean;
}

export const classWatches: readonly Watch[] = [
  watch({ resource: ingressClasses, relevant: ({ metadata, spec }) => [metadata?.annotations, spec] }),
  watch({ resource: ingresses, relevant: ({ metadata, spec }) => [metadata?.annotations, metadata?.labels, spec] }),
];

export async function readClasses(config: ResolvedClusterConfig, kube: Lister, signal: AbortSignal): Promise<Classes> {
  if (!config.ingress.enabled) return classify(config, [], []);
  return classify(config, await listAll(ingressClasses, kube, signal), await listAll(ingresses, kube, signal));
}

/** Decides which Ingresses k8sd serves, and with which provider. */
export function classify(
  { ingress: settings }: ResolvedClusterConfig,
  classes: readonly IngressClass[],
  all: readonly Ingress[],
): Classes {
  const otherClasses = classes.filter((each) => !isOurs(each));
  const isOther = (name: string): boolean => otherClasses.some(({ metadata }) => metadata?.name === name);
  const isDefault =
    settings["default-class"] &&
    !otherClasses.some(({ metadata }) => metadata?.annotations?.[defaultAnnotation] === "true");
  const free = settings.compatibility ? [...aliases].filter(([name]) => !isOther(name)) : [];
  const providers = new Map<string, Provider>([[ingressClass, "traefik"], ...free]);
  for (const { metadata, spec } of settings.compatibility ? otherClasses : []) {
    const provider = (["traefik", "nginx"] as const).find((each) => controllers[each] === spec?.controller);
    if (provider !== undefined) providers.set(metadata?.name ?? "", provider);
  }

  const choosesClasses = settings.compatibility || settings["default-class"];
  const named = all
    .filter(({ metadata }) => metadata?.labels?.[featureLabel] === undefined)
    .map((ingress) => ({
      ingress,
      className: choosesClasses ? classOf(ingress, isDefault, providers) : givenClass(ingress),
    }));
  // Traefik serves one class or all, which would include those of another Traefik.
  const allIngressClasses = settings.compatibility && !otherClasses.some(isOfOtherTraefik);
  for (const [name, provider] of providers) {
    if (!allIngressClasses && provider === "traefik" && name !== ingressClass) providers.delete(name);
  }

  const used = free.filter(([name]) => providers.has(name) && named.some(({ className }) => className === name));
  return {
    classified: named.map((each) => ({ ...each, provider: providers.get(each.className ?? "") })),
    ownClasses: [
      classObject(ingressClass, "traefik", isDefault ? { [defaultAnnotation]: "true" } : {}),
      ...used.map(([name, provider]) => classObject(name, provider, {})),
    ],
    otherClasses,
    providers,
    allIngressClasses,
  };
}

function givenClass({ metadata, spec }: Ingress): string | undefined {
  return spec?.ingressClassName ?? (metadata?.annotations?.[classAnnotation] || undefined);
}

/** A class that users have written stays. One that Kubernetes or k8sd has filled in follows the annotations. */
function classOf(ingress: Ingress, isDefault: boolean, served: ReadonlyMap<string, Provider>): string | undefined {
  const { metadata, spec: { ingressClassName: current } = {} } = ingress;
  const writer = writerOf(metadata, "spec", "ingressClassName");
  const isDefaulted = writer === undefined && current === ingressClass && writerOf(metadata, "spec") !== undefined;
  if (current !== undefined && writer !== "k8sd" && !isDefaulted) return current;
  const annotated = metadata?.annotations?.[classAnnotation];
  if (annotated) return annotated;
  if (current === undefined && !isDefault) return undefined;
  return fittingProvider(ingress) === "nginx" && served.get("nginx") === "nginx" ? "nginx" : ingressClass;
}

function classObject(name: string, provider: Provider, annotations: Readonly<Record<string, string>>): Manifest {
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "IngressClass",
    metadata: { name, annotations },
    spec: { controller: controllers[provider] },
  };
}

/** Traefik has no use for the annotation while it serves all classes, so the class is written into the Ingress. */
export function classChange(
  { ingress, className, provider }: ClassifiedIngress,
  isCompatible: boolean,
): object | undefined {
  const current = ingress.spec?.ingressClassName;
  if (className === current) return undefined;
  // The annotation has given the Ingress to another controller.
  if (provider === undefined) return current === undefined ? undefined : { ingressClassName: null };
  const isAnnotated = Boolean(ingress.metadata?.annotations?.[classAnnotation]);
  return isAnnotated && !isCompatible ? undefined : { ingressClassName: className };
}

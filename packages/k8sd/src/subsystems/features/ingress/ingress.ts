import { imageVersion } from "../../../core/components/feature-images.ts";
import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import { resourceOf } from "../../../core/kube/kinds.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { ingresses, secrets, services } from "../../../core/kube/resources.ts";
import { type Feature, type Observation, watch } from "../common/feature.ts";
import { keyOf, type Lister, listAll } from "../common/list-all.ts";
import { type Patch, patchObjects } from "../common/patch-objects.ts";
import { rolloutProblem } from "../common/rollout.ts";
import { addressWatch, readReach } from "../traefik/address.ts";
import { usesTraefikCrds } from "../traefik/args.ts";
import { traefikRef, withheldLabel } from "../traefik/names.ts";
import { http2Services, schemePatches } from "./backends.ts";
import { classChange, classWatches, readClasses } from "./classes.ts";
import { guardObjects, isWithheld } from "./guard.ts";
import { redirectObjects } from "./https-redirect.ts";
import { type IngressFacts, ingressNotes } from "./notes.ts";
import { hostsOf } from "./rules.ts";
import { labelAtAdmission, needsLabel } from "./withheld-label.ts";

/** Serves Ingresses: HTTP and HTTPS from outside, by host name and path. */
export const ingress: Feature<IngressFacts> = {
  name: "ingress",
  version: imageVersion("traefik"),
  enabled: (config) => config.ingress.enabled === true,
  read: readIngressFacts,
  watches: ({ classified }) => [addressWatch, ...classWatches, ...(classified.length === 0 ? [] : [backendWatch])],
  typeDefinitions: (config) => (usesTraefikCrds(config) ? ["traefik.json"] : []),
  // A new class is served only after its guards exist.
  objects: (facts) => [
    ...(facts.config.ingress.compatibility ? [...labelAtAdmission(facts), ...guardObjects(facts, facts.config)] : []),
    ...facts.ownClasses,
    ...redirectObjects(facts, facts.config),
  ],
  adjust: (facts, kube, signal) =>
    patchObjects([...ingressPatches(facts), ...schemePatches(facts.http2, facts.services)], kube, signal),
  observe: observeIngress,
};

const middlewareType = resourceOf({ apiVersion: "traefik.io/v1alpha1", kind: "Middleware" });
const backendWatch = watch({ resource: services, relevant: ({ spec }) => [spec?.type, spec?.ports] });

export async function readIngressFacts(
  config: ResolvedClusterConfig,
  kube: Lister,
  signal: AbortSignal,
): Promise<IngressFacts> {
  const classes = await readClasses(config, kube, signal);
  const { compatibility, "default-tls-secret": defaultSecret } = config.ingress;
  const hasAny = classes.classified.length > 0;
  const names = { onlyMetadata: true };
  const backends = new Map((hasAny ? await listAll(services, kube, signal) : []).map((each) => [keyOf(each), each]));
  const middlewares = hasAny && compatibility ? await listAll(middlewareType, kube, signal, names) : [];
  return {
    ...classes,
    config,
    services: backends,
    http2: compatibility ? http2Services(classes.classified, backends) : new Set(),
    secrets: new Set((hasAny || defaultSecret ? await listAll(secrets, kube, signal, names) : []).map(keyOf)),
    middlewares: new Set(middlewares.map((each) => `${keyOf(each).replaceAll(/[^a-z\d]+/g, "-")}@kubernetescrd`)),
  };
}

export function ingressPatches(facts: IngressFacts): readonly Patch[] {
  const { classified, config } = facts;
  return classified.flatMap((each) => {
    const spec = classChange(each, config.ingress.compatibility);
    const isLabelled = needsLabel(each, facts, config);
    const hasLabel = each.ingress.metadata?.labels?.[withheldLabel] !== undefined;
    if (spec === undefined && isLabelled === hasLabel) return [];
    const metadata = { labels: { [withheldLabel]: isLabelled ? "true" : null } };
    return [{ resource: ingresses, object: each.ingress, change: { metadata, spec: spec ?? {} } }];
  });
}

export async function observeIngress(
  facts: IngressFacts,
  kube: Pick<KubeClient, "get" | "list">,
  signal: AbortSignal,
): Promise<Observation> {
  const { config, classified } = facts;
  const notes = ingressNotes(facts);
  const problem = (await rolloutProblem(kube, traefikRef, signal)) ?? defaultSecretProblem(facts);
  if (problem !== undefined) return { working: false, reason: problem, notes };
  const reach = await readReach(config, kube, signal);
  if (reach.place === undefined) return { working: false, reason: reach.problem, notes };
  const served = classified.filter((each) => each.provider !== undefined && !isWithheld(each, config));
  const hosts = new Set(served.flatMap((each) => (hostsOf(each.ingress).length === 0 ? "*" : hostsOf(each.ingress))))
    .size;
  return { working: true, message: `enabled at ${reach.place}, ${hosts} ${hosts === 1 ? "host" : "hosts"}`, notes };
}

function defaultSecretProblem({ config, secrets: existing }: IngressFacts): string | undefined {
  const name = config.ingress["default-tls-secret"];
  const key = `${traefikRef.namespace}/${name}`;
  if (!name || existing.has(key)) return undefined;
  return `there is no Secret ${key}, so hosts without a certificate of their own have no HTTPS. Create it, or correct ingress.default-tls-secret.`;
}

import { imageVersion } from "../../../core/components/feature-images.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import type { Manifest } from "../../../core/kube/resources.ts";
import type { Feature, Observation } from "../common/feature.ts";
import { patchObjects } from "../common/patch-objects.ts";
import { rolloutProblem } from "../common/rollout.ts";
import { addressWatch, type Reach, readReach } from "../traefik/address.ts";
import { controllers, gatewayClass, traefikRef } from "../traefik/names.ts";
import { acceptClasses, whyNotAccepted } from "./accept-classes.ts";
import { awaitAddress } from "./await-address.ts";
import { findCollisions, readRoutes } from "./collisions.ts";
import { gatewayNotes } from "./notes.ts";
import { refuseOlderTypes } from "./older-types.ts";
import { type Gateways, gatewayApi, gatewayWatches, needsTraefik, readGateways } from "./read-gateways.ts";
import { refuseGateways } from "./refuse-gateways.ts";

interface GatewayFacts extends Gateways {
  /** Undefined while Traefik does not run. */
  readonly reach: Reach | undefined;
}

/** Serves Gateways and the routes of the Gateway API. */
export const gateway: Feature<GatewayFacts> = {
  name: "gateway",
  version: imageVersion("traefik"),
  enabled: (config) => config.gateway.enabled === true,
  read: async (config, kube, signal) => {
    const found = await readGateways(config, kube, signal);
    return {
      ...found,
      reach: needsTraefik(config, found.gateways) ? await readReach(config, kube, signal) : undefined,
    };
  },
  watches: ({ reach }) => [...gatewayWatches, ...(reach === undefined ? [] : [addressWatch])],
  refuseCrds: refuseOlderTypes,
  typeDefinitions: () => ["gateway-api.json"],
  objects: ({ config, classes, reach }) => {
    if (!config.gateway["all-listeners"]) return [classForGateways];
    const names = [...new Set([gatewayClass, ...classes.map(({ metadata }) => metadata?.name ?? "")])];
    return [
      classForGateways,
      ...refuseGateways(names, reach?.addresses ?? [], config.ingress.enabled),
      ...awaitAddress(names),
    ];
  },
  adjust: ({ classes, reach }, kube, signal) =>
    patchObjects(reach === undefined ? acceptClasses(classes, Date.now()) : [], kube, signal),
  observe: observeGateway,
};

const classForGateways: Manifest = {
  apiVersion: gatewayApi,
  kind: "GatewayClass",
  metadata: { name: gatewayClass },
  spec: { controllerName: controllers.gateway },
};

export async function observeGateway(
  facts: GatewayFacts,
  kube: Pick<KubeClient, "get" | "list">,
  signal: AbortSignal,
): Promise<Observation> {
  const { classes, gateways, reach } = facts;
  const problem = reach === undefined ? undefined : await rolloutProblem(kube, traefikRef, signal);
  if (problem !== undefined) return { working: false, reason: problem };
  const why = whyNotAccepted(classes.find(({ metadata }) => metadata?.name === gatewayClass));
  if (why !== undefined) return { working: false, reason: `the GatewayClass ${gatewayClass} is not accepted: ${why}` };
  if (reach === undefined || gateways.length === 0) return { working: true, message: "enabled" };
  const collisions = gateways.length < 2 ? [] : findCollisions(gateways, await readRoutes(kube, signal));
  const notes = gatewayNotes(facts, reach.addresses, collisions);
  if (reach.place === undefined) return { working: false, reason: reach.problem, notes };
  const count = `${gateways.length} ${gateways.length === 1 ? "Gateway" : "Gateways"}`;
  return { working: true, message: `enabled at ${reach.place}, ${count}`, notes };
}

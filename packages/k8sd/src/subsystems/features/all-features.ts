import { certManager } from "./cert-manager/cert-manager.ts";
import type { Feature } from "./common/feature.ts";
import { dns } from "./dns/dns.ts";
import { gateway } from "./gateway/gateway.ts";
import { ingress } from "./ingress/ingress.ts";
import { loadBalancer } from "./load-balancer/load-balancer.ts";
import { localStorage } from "./local-storage/local-storage.ts";
import { metricsServer } from "./metrics-server/metrics-server.ts";
import { network } from "./network/network.ts";
import { serviceAddresses } from "./service-addresses/service-addresses.ts";
import { traefik } from "./traefik/traefik.ts";

/**
 * Names of features that earlier versions had, whose objects are deleted. Unknown names may be those of a later version, during its
 * upgrade.
 */
export const retiredFeatures: readonly string[] = [];

/** Every feature with objects in the cluster. */
export const allFeatures: readonly Feature[] = [
  network,
  dns,
  loadBalancer,
  serviceAddresses,
  traefik,
  ingress,
  certManager,
  gateway,
  localStorage,
  metricsServer,
];

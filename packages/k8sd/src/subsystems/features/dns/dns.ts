import { imageVersion } from "../../../core/components/feature-images.ts";
import { readObject } from "../common/compare-object.ts";
import type { Feature } from "../common/feature.ts";
import { isOurs } from "../common/ownership.ts";
import { type DnsFacts, dnsObjects, kubeDns } from "./objects.ts";
import { observeDns } from "./observe.ts";

/** Resolves the names of Services for Pods, and asks the machines' name servers for all others. */
export const dns: Feature<DnsFacts> = {
  name: "dns",
  version: imageVersion("coredns"),
  enabled: (config) => config.dns.enabled === true,
  read: async (_config, kube, signal) => {
    const service = await readObject(kubeDns, kube, signal);
    return { hasOtherKubeDns: service !== undefined && !isOurs(service) };
  },
  objects: dnsObjects,
  observe: observeDns,
};

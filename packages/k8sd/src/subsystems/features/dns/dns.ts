import { imageVersion } from "../../../core/components/feature-images.ts";
import type { Feature } from "../common/feature.ts";
import { dnsObjects } from "./objects.ts";
import { observeDns } from "./observe.ts";

/** Resolves the names of Services for Pods, and asks the machines' name servers for all others. */
export const dns: Feature = {
  name: "dns",
  version: imageVersion("coredns"),
  enabled: (config) => config.dns.enabled === true,
  objects: dnsObjects,
  observe: observeDns,
};

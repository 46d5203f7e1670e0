import { imageVersion } from "../../../core/components/feature-images.ts";
import type { Feature } from "../common/feature.ts";
import { type AddressSource, poolWatch, readAddressSource } from "../service-addresses/address-source.ts";
import { announcements } from "./announcements.ts";
import { metallb, metallbNamespace } from "./metallb.ts";
import { observeLoadBalancer } from "./observe.ts";
import { refuseOtherMetallb } from "./other-metallb.ts";

/** Gives Services of type LoadBalancer an address that the nodes' network can reach. */
export const loadBalancer: Feature<{ readonly source: AddressSource }> = {
  name: "load-balancer",
  version: imageVersion("metallb-controller"),
  enabled: (config) => config["load-balancer"].enabled === true,
  refuse: refuseOtherMetallb,
  read: async (config, kube, signal) => ({ source: await readAddressSource(config, kube, signal) }),
  watches: () => [poolWatch],
  typeDefinitions: () => ["metallb.json"],
  // Without a pool, MetalLB would take the nodes' addresses from the Services. Users may create one in its Namespace.
  objects: ({ config, source }) => (source === "nodes" ? [metallbNamespace] : [...metallb, ...announcements(config)]),
  observe: async (facts, kube, signal) =>
    facts.source === "nodes"
      ? {
          working: true,
          message: "enabled on the nodes' addresses; set load-balancer.cidrs for addresses of their own",
        }
      : observeLoadBalancer(facts, kube, signal),
};

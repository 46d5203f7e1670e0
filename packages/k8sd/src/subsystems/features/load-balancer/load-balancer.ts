import { imageVersion } from "../../../core/components/feature-images.ts";
import type { Feature } from "../common/feature.ts";
import { announcements } from "./announcements.ts";
import { metallb } from "./metallb.ts";
import { observeLoadBalancer } from "./observe.ts";
import { refuseOtherMetallb } from "./other-metallb.ts";

/** Gives Services of type LoadBalancer an address that the nodes' network can reach. */
export const loadBalancer: Feature = {
  name: "load-balancer",
  version: imageVersion("metallb-controller"),
  enabled: (config) => config["load-balancer"].enabled === true,
  refuse: refuseOtherMetallb,
  typeDefinitions: ["metallb.json"],
  objects: ({ config }) => [...metallb, ...announcements(config)],
  observe: observeLoadBalancer,
};

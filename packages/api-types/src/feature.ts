import { z } from "zod";
import { timestamp } from "./bounds.ts";

export const featureNames = [
  "dns",
  "network",
  "load-balancer",
  "ingress",
  "gateway",
  "metrics-server",
  "local-storage",
] as const;
export type FeatureName = (typeof featureNames)[number];

export const featureStatus = z.object({
  enabled: z.boolean(),
  message: z.string(),
  version: z.string(),
  "updated-at": timestamp,
});
export type FeatureStatus = z.infer<typeof featureStatus>;

/** What the control plane that runs the features has observed, by feature. */
export const featureStates = z.record(
  z.string(),
  z.object({
    working: z.boolean(),
    message: z.string(),
    version: z.string(),
    /** The users' objects that the feature does not serve as they ask. */
    notes: z.array(z.object({ name: z.string(), reason: z.string(), message: z.string() })).optional(),
    /** Time of the last change, in milliseconds since the Unix epoch. */
    at: z.number(),
  }),
);
export type FeatureStates = z.infer<typeof featureStates>;

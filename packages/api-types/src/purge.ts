import { z } from "zod";
import { bounds, nanoseconds } from "./bounds.ts";
import { featureNames } from "./feature.ts";

export const purgePlanRequest = z.strictObject({ features: z.array(z.enum(featureNames)).min(1).max(bounds.list) });

/** The users' objects of the CRDs that the features installed. */
export const purgePlan = z.object({
  objects: z.array(z.object({ uid: z.string(), kind: z.string(), namespace: z.string().optional(), name: z.string() })),
});
export type PurgePlan = z.infer<typeof purgePlan>;

export const purgeRequest = purgePlanRequest.extend({
  /** The objects of the plan that the user has confirmed. All others stay. */
  uids: z.array(z.string().max(64)),
  timeout: nanoseconds.default(0),
});
export type PurgeRequest = z.infer<typeof purgeRequest>;

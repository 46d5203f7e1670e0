import { answers, type Endpoint, starts } from "../../core/http/endpoint.ts";
import type { createPurge } from "./purge/purge.ts";

export function featureRoutes(purge: ReturnType<typeof createPurge>): readonly Endpoint[] {
  return [
    answers("planPurge", ({ signal }, { features }) => purge.plan(features, signal)),
    starts("purgeFeatures", (context, request) => purge.run(request, context)),
  ];
}

import { type Endpoint, starts } from "../../core/http/endpoint.ts";
import type { createConnectCeph } from "./connect.ts";

export function cephRoutes(connect: ReturnType<typeof createConnectCeph>): readonly Endpoint[] {
  return [starts("connectCeph", (context, request) => connect(request, context))];
}

import { answers, type Endpoint } from "../../core/http/endpoint.ts";
import type { Audit } from "../../core/node-db/audit.ts";

export function auditRoutes(audit: Pick<Audit, "latest">): readonly Endpoint[] {
  return [
    answers("audit", async (_context, { limit }) => ({
      entries: audit.latest(limit).map(({ at, ...entry }) => ({ at: new Date(at).toISOString(), ...entry })),
    })),
  ];
}

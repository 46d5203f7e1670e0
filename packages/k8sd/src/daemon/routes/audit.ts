import { answers } from "../../core/http/endpoint.ts";

export const audit = [
  answers("audit", async ({ domain }, { limit }) => ({
    entries: domain.audit(limit).map(({ at, ...entry }) => ({ at: new Date(at).toISOString(), ...entry })),
  })),
];

import { readFacts } from "./certificate-facts.ts";
import { certificateTable } from "./certificate-table.ts";
import { renewalTime } from "./lifetimes.ts";
import type { SuppliedPki } from "./supplied.ts";

/**
 * The shared secrets without certificates that are due for renewal, so that a joining node creates new ones. Certificates of
 * an external authority stay, because they cannot be created.
 */
export function withoutOutdated(shared: SuppliedPki, now: Date): SuppliedPki {
  const outdated = new Set<string>();
  for (const { name, issuer } of certificateTable) {
    const pem = shared[`${name}-crt`];
    if (!pem || issuer === "self" || !shared[`${issuer}-key`]) continue;
    if (renewalTime(readFacts(pem, `${name}-crt`)) <= now) outdated.add(`${name}-crt`).add(`${name}-key`);
  }
  return Object.fromEntries(Object.entries(shared).filter(([key]) => !outdated.has(key)));
}

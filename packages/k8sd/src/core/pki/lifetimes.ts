import { AppError } from "@k8sd/lib/app-error.ts";
import type { CertificateFacts } from "./certificate-facts.ts";

const dayMs = 86_400_000;

export const lifetimes = {
  /** Twenty years, because every node and client has to be given a new authority. */
  authority: 20 * 365 * dayMs,
  /** One year. */
  leaf: 365 * dayMs,
} as const;

/** The shortest lifetime that Kubernetes grants to a certificate signing request. */
export const minLifetimeMs = 10 * 60_000;

/**
 * Certificates start in the past, because the clocks of other nodes may be behind. Short ones start as long before their issue as they
 * end after it.
 */
export const backdateMs = 3_600_000;

/** The time from the issue of a certificate to its end. */
export function lifetimeOf({ notBefore, notAfter }: Pick<CertificateFacts, "notBefore" | "notAfter">): number {
  const validMs = notAfter.getTime() - notBefore.getTime();
  return Math.max(validMs - backdateMs, validMs / 2);
}

/**
 * A certificate is due for renewal after half of its lifetime.
 * @param spread from 0 to 1, for renewal up to a tenth of the lifetime earlier: nodes that were set up together then renew theirs
 * at different times
 */
export function renewalTime(facts: Pick<CertificateFacts, "notBefore" | "notAfter">, spread = 0): Date {
  return new Date(facts.notAfter.getTime() - lifetimeOf(facts) * (0.5 + 0.1 * spread));
}

/** When a new certificate expires: with its authority at the latest. Throws when that is too soon, or the clock wrong. */
export function expiryOf(
  commonName: string,
  lifetimeMs: number,
  authority: { readonly from: Date; readonly until: Date },
  now: Date,
): Date {
  if (now < authority.from) {
    throw new AppError(
      "invalid",
      `cannot issue the certificate of ${commonName}: the clock of this machine shows ${now.toISOString()}, and the CA is not valid before ${authority.from.toISOString()}`,
      { remedy: "Set the clock, and let it follow a time server." },
    );
  }
  const end = Math.min(now.getTime() + lifetimeMs, authority.until.getTime());
  // Tests choose shorter lifetimes; those of users are checked before.
  if (end - now.getTime() >= Math.min(minLifetimeMs, lifetimeMs)) return new Date(end);
  throw new AppError(
    "invalid",
    `cannot issue the certificate of ${commonName}: it would expire at ${new Date(end).toISOString()}, less than 10 minutes from now`,
    { remedy: "Request a longer lifetime, or renew the certificate authority if it is about to expire." },
  );
}

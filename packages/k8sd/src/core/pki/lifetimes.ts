import { AppError } from "@k8sd/lib/app-error.ts";

const dayMs = 86_400_000;

export const lifetimes = {
  /** Twenty years, because every node and client has to be given a new authority. */
  authority: 20 * 365 * dayMs,
  /** One year. */
  leaf: 365 * dayMs,
} as const;

/** The shortest lifetime that Kubernetes grants to a certificate signing request. */
export const minLifetimeMs = 10 * 60_000;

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

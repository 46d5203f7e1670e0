import { AppError } from "@k8sd/lib/app-error.ts";
import { minLifetimeMs } from "../../core/pki/lifetimes.ts";

const daySeconds = 86_400;
const monthSeconds = 30 * daySeconds;
const yearSeconds = 365 * daySeconds;
/** No authority is valid for longer, and dates have a limit. */
const maxSeconds = 100 * yearSeconds;

/** The lifetime of a certificate from the seconds in a request, where whole years and months are those of the calendar. */
export function requestedLifetime(seconds: number, now: number): number {
  if (seconds * 1000 < minLifetimeMs) {
    throw new AppError("invalid", `cannot issue certificates for ${seconds} s: they need at least 10 minutes`, {
      field: "expiration-seconds",
      remedy: "Request a longer lifetime, for example 1y.",
    });
  }
  const count = Math.min(seconds, maxSeconds);
  const end = new Date(now);
  if (count % yearSeconds === 0) end.setUTCFullYear(end.getUTCFullYear() + count / yearSeconds);
  else if (count % monthSeconds === 0) end.setUTCMonth(end.getUTCMonth() + count / monthSeconds);
  else end.setTime(now + count * 1000);
  return end.getTime() - now;
}

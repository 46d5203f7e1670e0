import { urlHost } from "@k8sd/lib/address.ts";
import { isLoopback } from "@k8sd/lib/ip.ts";

/** True for a PostgreSQL connection URL with user, host and database. */
export function isPostgresUrl(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { protocol, username, pathname, hostname } = new URL(text);
  const named = username !== "" && hostname !== "" && pathname.length > 1;
  return ["postgres:", "postgresql:"].includes(protocol) && named;
}

/** True for a connection over the network without `sslmode`: the cluster's data would be readable on the way. */
export function isUnprotected(text: string): boolean {
  const { searchParams } = new URL(text);
  const host = searchParams.get("host") ?? urlHost(text);
  return !host.startsWith("/") && !isLoopback(host) && !searchParams.has("sslmode");
}

/** For output and records. */
export function withoutPassword(text: string): string {
  const url = new URL(text);
  url.password = "";
  url.searchParams.delete("password");
  return url.href;
}

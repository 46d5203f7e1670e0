import { hostPort, isPort, splitHostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { isIp } from "@k8sd/lib/ip.ts";
import { writeFileIfChanged } from "@k8sd/lib/write-file.ts";

export interface Endpoint {
  /** An IP address without brackets; for a fallback also a DNS name. */
  readonly host: string;
  readonly port: number;
  /** As in the file: `10.0.0.1:6443`, `[fd00::1]:6443`. */
  readonly text: string;
  /** The mesh cannot reach the node, so other endpoints are tried first. */
  readonly away?: true;
  /** A public address, which is used while no own address of a control plane responds. */
  readonly fallback?: true;
}

/** Clusters have a handful of control planes, so a longer list is an error. */
const maxEndpoints = 64;
const maxFileLength = 64 * 1024;

/** Parses `{"endpoints":["ip:port",…],"fallbacks":["host:port",…],"away":["host:port",…]}`. Returns each endpoint once, sorted. */
export function parseEndpoints(text: string): readonly Endpoint[] {
  if (text.length > maxFileLength) throw unusable("the file is too long");
  const endpoints = property(text, "endpoints");
  if (!Array.isArray(endpoints)) throw unusable("the file has no list of endpoints");
  if (endpoints.length === 0) throw unusable("empty list of endpoints");
  if (endpoints.length > maxEndpoints) throw unusable(`the file has more than ${maxEndpoints} endpoints`);
  const away = property(text, "away");
  const isAway = (endpoint: Endpoint): boolean => Array.isArray(away) && away.includes(endpoint.text);
  const fallbacks = property(text, "fallbacks") ?? [];
  if (!Array.isArray(fallbacks) || fallbacks.length > maxEndpoints)
    throw unusable("its fallbacks are not a short list");
  return [...new Set<unknown>([...endpoints, ...fallbacks])]
    .map((value) => parseEndpoint(value, !endpoints.includes(value)))
    .map((endpoint): Endpoint => (isAway(endpoint) ? { ...endpoint, away: true } : endpoint))
    .sort((a, b) => (a.text < b.text ? -1 : 1));
}

function property(text: string, name: string): unknown {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw unusable("the file is not valid JSON", error);
  }
  return typeof value === "object" && value !== null
    ? Object.entries(value).find(([key]) => key === name)?.[1]
    : undefined;
}

function parseEndpoint(value: unknown, isFallback: boolean): Endpoint {
  const text = typeof value === "string" ? value : "";
  const target = splitHostPort(text);
  const isHost = (host: string) => (isFallback ? host !== "" : isIp(host));
  // Only this spelling is valid, so that the same endpoint cannot appear twice.
  if (target !== undefined && isHost(target.host) && isPort(target.port) && hostPort(target.host, target.port) === text)
    return { ...target, text, ...(isFallback && { fallback: true }) };
  throw unusable(`${JSON.stringify(value)?.slice(0, 100)} is not ${isFallback ? "host" : "ip"}:port`);
}

function unusable(reason: string, cause?: unknown): AppError {
  return new AppError("invalid", `cannot read the endpoints of the API servers: ${reason}`, {
    remedy: 'Write {"endpoints":["ip:port"]} with the addresses of the control planes.',
    ...(cause === undefined ? {} : { cause }),
  });
}

/** Writes the endpoints file of the proxy. Throws instead if the proxy could not use the endpoints. */
export async function writeEndpoints(
  path: string,
  endpoints: readonly string[],
  away: readonly string[] = [],
  fallbacks: readonly string[] = [],
): Promise<"changed" | "unchanged"> {
  const wanted = parseEndpoints(JSON.stringify({ endpoints, fallbacks, away }));
  const listed = (matches: (endpoint: Endpoint) => unknown) =>
    wanted.some(matches) ? wanted.filter(matches).map(({ text }) => text) : undefined;
  const content = `${JSON.stringify({
    endpoints: listed((endpoint) => !endpoint.fallback),
    fallbacks: listed((endpoint) => endpoint.fallback),
    away: listed((endpoint) => endpoint.away),
  })}\n`;
  return writeFileIfChanged({ path, content, mode: 0o600 });
}

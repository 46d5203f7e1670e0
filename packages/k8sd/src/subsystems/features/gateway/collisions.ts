import { resourceOf } from "../../../core/kube/kinds.ts";
import type { KubeObject, Resource } from "../../../core/kube/resources.ts";
import { keyOf, type Lister, listAll } from "../common/list-all.ts";
import { type Gateway, gatewayApi } from "./read-gateways.ts";

/** The fields that the kinds of routes share. */
export interface Route extends KubeObject {
  readonly spec?: {
    readonly hostnames?: readonly string[];
    readonly parentRefs?: readonly Partial<{ name: string; namespace: string; sectionName: string; port: number }>[];
    readonly rules?: readonly { readonly matches?: readonly object[] }[];
  };
}

export async function readRoutes(kube: Lister, signal: AbortSignal): Promise<readonly Route[]> {
  const read = (kind: string): Promise<readonly Route[]> =>
    listAll(resourceOf({ apiVersion: gatewayApi, kind }) as Resource<Route>, kube, signal);
  return (await Promise.all(["HTTPRoute", "GRPCRoute", "TLSRoute", "TCPRoute"].map(read))).flat();
}

export interface Collision {
  readonly gateway: Gateway;
  readonly other: Gateway;
  readonly port: number;
  /** `*` for all. */
  readonly host: string;
}

/** Finds Gateways with different routes for the same port, host and match. They share an address, so only one responds. */
export function findCollisions(gateways: readonly Gateway[], routes: readonly Route[]): readonly Collision[] {
  const first = new Map<string, { readonly gateway: Gateway; readonly route: Route }>();
  const found = new Map<string, Collision>();
  for (const gateway of gateways) {
    for (const route of routes) {
      const matches = (route.spec?.rules ?? []).flatMap((rule) => rule.matches ?? [{}]);
      for (const { port, host } of placesOf(route, gateway)) {
        for (const key of matches.map((match) => JSON.stringify([port, host, match]))) {
          const earlier = first.get(key) ?? { gateway, route };
          first.set(key, earlier);
          if (earlier.gateway === gateway || earlier.route === route) continue;
          found.set(`${keyOf(gateway)} ${keyOf(earlier.gateway)}`, { gateway, other: earlier.gateway, port, host });
        }
      }
    }
  }
  return [...found.values()];
}

function placesOf({ metadata, spec }: Route, gateway: Gateway): readonly Pick<Collision, "port" | "host">[] {
  const parents = (spec?.parentRefs ?? []).filter(
    ({ name, namespace = metadata?.namespace }) => `${namespace}/${name}` === keyOf(gateway),
  );
  return (gateway.spec?.listeners ?? [])
    .filter(({ name, port }) =>
      parents.some((ref) => (ref.sectionName ?? name) === name && (ref.port ?? port) === port),
    )
    .flatMap(({ port, hostname = "*" }) => {
      const fits = (host: string): boolean =>
        host === hostname || (hostname.startsWith("*") && host.endsWith(hostname.slice(1)));
      return (spec?.hostnames?.filter(fits) ?? [hostname]).map((host) => ({ port, host }));
    });
}

import type { IIngressServiceBackend } from "kubernetes-models/networking.k8s.io/v1";
import type { IServicePort } from "kubernetes-models/v1";
import { type Frozen, type Ingress, type Service, services } from "../../../core/kube/resources.ts";
import { keyOf } from "../common/list-all.ts";
import { type Patch, writerOf } from "../common/patch-objects.ts";
import { traefikPrefix } from "./annotations.ts";
import type { ClassifiedIngress } from "./classes.ts";

/** By `NAMESPACE/NAME`. */
export type Services = ReadonlyMap<string, Service>;

export interface Backend {
  readonly name: string;
  readonly portName: string;
  readonly service: Service | undefined;
  readonly port: Frozen<IServicePort> | undefined;
}

export function backendsOf({ metadata, spec }: Ingress, known: Services): readonly Backend[] {
  const paths = (spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? []);
  const resolve = ({ name, port: wanted }: Frozen<IIngressServiceBackend>): Backend => {
    const service = known.get(`${metadata?.namespace}/${name}`);
    const port = service?.spec?.ports?.find((each) =>
      wanted?.name ? each.name === wanted.name : each.port === wanted?.number,
    );
    return { name, portName: String(wanted?.name || wanted?.number), service, port };
  };
  return [spec?.defaultBackend, ...paths.map(({ backend }) => backend)].flatMap((backend) =>
    backend?.service === undefined ? [] : resolve(backend.service),
  );
}

export const schemeAnnotation = `${traefikPrefix}service.serversscheme`;

export function wantsHttp2({ port }: Backend): boolean {
  return ["kubernetes.io/h2c", "h2c", "grpc"].includes(port?.appProtocol ?? "");
}

/** The Services whose ports in Ingresses all speak HTTP/2. Traefik has one scheme for all ports of a Service. */
export function http2Services(classified: readonly ClassifiedIngress[], known: Services): ReadonlySet<string> {
  const backends = classified.flatMap(({ ingress, provider }) =>
    provider === "traefik" ? backendsOf(ingress, known) : [],
  );
  const byService = Map.groupBy(backends, ({ service }) => (service === undefined ? "" : keyOf(service)));
  return new Set([...byService].flatMap(([key, used]) => (used.every(wantsHttp2) ? key : [])));
}

/** Traefik ignores the `appProtocol` of an Ingress's backend, so k8sd sets Traefik's annotation, unless users have. */
export function schemePatches(http2: ReadonlySet<string>, known: Services): readonly Patch[] {
  return [...known].flatMap(([key, service]) => {
    const current = service.metadata?.annotations?.[schemeAnnotation];
    const isOurs = writerOf(service.metadata, "metadata", "annotations", schemeAnnotation) === "k8sd";
    if (http2.has(key) ? current !== undefined : !isOurs) return [];
    const annotations = { [schemeAnnotation]: http2.has(key) ? "h2c" : null };
    return [{ resource: services, object: service, change: { metadata: { annotations } } }];
  });
}

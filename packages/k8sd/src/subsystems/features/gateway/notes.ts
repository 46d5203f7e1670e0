import { keyOf } from "../common/list-all.ts";
import { type Note, notesAbout } from "../common/notes.ts";
import type { Collision } from "./collisions.ts";
import { type Gateway, type Gateways, gatewayApi } from "./read-gateways.ts";

const note = notesAbout(gatewayApi, "Gateway");

/** Explains why Gateways are not served as they ask. */
export function gatewayNotes(
  facts: Gateways,
  shared: readonly string[],
  collisions: readonly Collision[],
): readonly Note[] {
  const collided = collisions.map(({ gateway, other, port, host }) => {
    const message = `its routes for ${host === "*" ? "all hosts" : host} on port ${port} collide with those of the Gateway ${keyOf(other)}, which has the same address. Give them different host names or ports.`;
    return note(gateway, "RoutesCollide", message);
  });
  return [
    ...facts.gateways.flatMap((each) => [...addressNotes(each, shared), ...listenerNotes(each, facts)]),
    ...collided,
  ];
}

function addressNotes(gateway: Gateway, shared: readonly string[]): readonly Note[] {
  const missing = (gateway.spec?.addresses ?? []).flatMap(({ value }) =>
    value === undefined || shared.includes(value) ? [] : value,
  );
  if (missing.length === 0) return [];
  const message = `is not served at ${missing.join(", ")}: its routes are published at the address that all Gateways share. Remove spec.addresses, or the Gateway.`;
  return [note(gateway, "AddressNotUsable", message)];
}

function listenerNotes(gateway: Gateway, { closedPorts, hasTcpRoutes }: Gateways): readonly Note[] {
  return (gateway.spec?.listeners ?? []).flatMap(({ name, port, protocol }) => {
    const conditions = gateway.status?.listeners?.find((each) => each.name === name)?.conditions ?? [];
    const refused = conditions.find(({ type, status }) => (status === "True") === (type === "Conflicted"));
    const notServed = (reason: string, why: string): Note[] => [
      note(gateway, reason, `its listener ${name} on port ${port} is not served: ${why}.`),
    ];
    const closed = closedPorts.get(port);
    if (closed !== undefined) return notServed("PortUnavailable", closed);
    if (protocol === "TCP" && !hasTcpRoutes) {
      return notServed(
        "UnsupportedProtocol",
        "TCP needs gateway.all-listeners, and a CRD of TCPRoute that serves v1alpha2",
      );
    }
    // Traefik is about to restart with the new port.
    const isOpening = refused?.reason === "PortUnavailable" && port !== 80 && port !== 443 && protocol !== "UDP";
    return refused === undefined || isOpening ? [] : notServed(refused.reason, refused.message);
  });
}

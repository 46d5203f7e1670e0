/** A node's part in connecting the workers that accept no connections. */
export interface NatRole {
  /** "behind": the node connects to the relays, and to no other node. "relay": a control plane that such nodes reach. */
  readonly nat?: "behind" | "relay";
}

/** False for two nodes that never have a connection. They probe each other through the relays. */
export function canConnect(a: NatRole | undefined, b: NatRole | undefined): boolean {
  if (a?.nat === "behind") return b?.nat === "relay";
  return b?.nat !== "behind" || a?.nat === "relay";
}

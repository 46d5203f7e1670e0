export type NodeRole = "control-plane" | "worker";

/** The facts about a node in its certificates. They come from the node's record, never from a request. */
export interface NodeIdentity {
  /** The node's ID in the ledger. */
  readonly id: string;
  readonly nodeName: string;
  /** The machine's host name, often equal to the node name. */
  readonly hostName: string;
  /** Addresses at which the node is reachable, the main one first. Loopback addresses are added where necessary. */
  readonly addresses: readonly string[];
  /** Only an API server's certificate has it, so a worker gains no certificate by claiming one. */
  readonly publicAddress?: string | undefined;
  /** The cluster's virtual IP and load balancer. Only an API server's certificate has them. */
  readonly apiAddresses?: readonly string[];
  /** The address of the `kubernetes` Service, one per family. */
  readonly serviceIps: readonly string[];
  readonly clusterDomain: string;
  /** `extra-sans` of the configuration: DNS names and IP addresses. */
  readonly extraSans: readonly string[];
}

export const nodeUidPrefix = "k8sd.io/node/";

/** The user UID in a node's client certificates. kube-apiserver's authorization denies access to the UIDs of removed nodes. */
export function nodeUid(id: string): string {
  return `${nodeUidPrefix}${id}`;
}

/** @returns undefined for the UID of any other user */
export function nodeIdOfUid(uid: string): string | undefined {
  return uid.startsWith(nodeUidPrefix) ? uid.slice(nodeUidPrefix.length) : undefined;
}

/** What other subsystems report about this node's Pod network. */
export interface NetworkApi {
  /** Addresses of this node's probe in the Pod network. */
  probeAddresses(): readonly string[];
  /** Whether this node can encrypt Pod traffic, or why it cannot. */
  encryptionSupport(signal: AbortSignal): Promise<string>;
}

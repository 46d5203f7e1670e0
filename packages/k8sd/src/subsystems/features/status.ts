import type { FeatureName, FeatureStates, FeatureStatus } from "@k8sd/api-types";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { ClusterConfig } from "../../core/config/types.ts";
import type { Host } from "../../core/host/host.ts";
import type { Connections } from "../../core/node/connections.ts";
import type { NodeKey } from "../../core/node/key.ts";
import type { Notice } from "../../core/node/notices.ts";
import type { LocalNode } from "../../core/node/record.ts";
import { connectToAnyControlPlane } from "../../core/peers/any-control-plane.ts";
import type { KnownMember } from "../../core/peers/roster.ts";
import { allFeatures } from "./all-features.ts";
import { createFeatureRecords } from "./common/records.ts";
import { networkMessage } from "./network/network.ts";

/** Go's zero time, which clients read as "never". */
const never = "0001-01-01T00:00:00Z";

/** Version of the built-in network: bridge, host-local and portmap of the CNI reference plugins. */
const builtInNetwork = "built-in";

/**
 * The status of all features.
 * @param states undefined without Kubernetes, and while no control plane tells them
 */
export function featureStatuses(
  config: ClusterConfig,
  states: FeatureStates | undefined,
  now: number,
): Record<FeatureName, FeatureStatus> {
  const statusOf = (name: FeatureName): FeatureStatus => {
    const version = allFeatures.find((feature) => feature.name === name)?.version;
    const off = (message: string): FeatureStatus => ({
      enabled: false,
      message,
      version: version ?? "",
      "updated-at": never,
    });
    if (config[name].enabled !== true) return off("disabled");
    if (version === undefined) return off("enabled in the configuration; this version does not deploy it yet");
    if (states === undefined) return off("enabled in the configuration; whether it works is not known");
    const state = states[name];
    if (state === undefined) return off("not ready: it is starting");
    const { working, message, at } = state;
    return { enabled: working, message, version: state.version, "updated-at": new Date(at).toISOString() };
  };
  const networkOn = config.network.enabled === true;
  return {
    network: {
      enabled: networkOn,
      message: networkOn ? networkMessage(config) : "disabled",
      version: builtInNetwork,
      "updated-at": new Date(now).toISOString(),
    },
    dns: statusOf("dns"),
    gateway: statusOf("gateway"),
    ingress: statusOf("ingress"),
    "load-balancer": statusOf("load-balancer"),
    "local-storage": statusOf("local-storage"),
    "metrics-server": statusOf("metrics-server"),
  };
}

/** Parts whose problems no feature's line in the status shows. */
const withoutLine: readonly string[] = ["cert-manager", "service-addresses"];

/** The users' objects that are not served as they ask. They never make the cluster "not ready". */
export function featureNotes(states: FeatureStates = {}): readonly (Notice & { readonly name: string })[] {
  return Object.entries(states).flatMap(([name, { working, message, notes = [] }]) => {
    const own = working || !withoutLine.includes(name) ? [] : [{ name, reason: "NotReady", message }];
    return [...own, ...notes].map((note) => ({ ...note, harmless: true as const }));
  });
}

export interface FeatureStatesDeps {
  readonly host: Pick<Host, "paths">;
  readonly nodeKey: NodeKey;
  readonly connections: () => Connections;
  readonly members: () => readonly KnownMember[];
}

/** Short, because the status must also be available while the datastore hangs. */
const readMs = 1_500;

/** Reads what the features' controller has recorded. */
export function createFeatureStates({ host, nodeKey, connections, members }: FeatureStatesDeps) {
  let latest: FeatureStates | undefined;

  const recorded = async (signal: AbortSignal): Promise<FeatureStates> => {
    const records = await createFeatureRecords(await connections().datastore()).list(signal);
    return Object.fromEntries(records.flatMap(({ feature, state }) => (state === undefined ? [] : [[feature, state]])));
  };

  async function askControlPlane(self: LocalNode, signal: AbortSignal): Promise<FeatureStates | undefined> {
    const { clusterCert } = host.paths;
    const link = await connectToAnyControlPlane(self, { members: members(), nodeKey, clusterCert });
    return link?.ask("featureStates", undefined, signal);
  }

  return {
    recorded,

    /** @returns the last known states when they cannot be read now */
    read: async (self: LocalNode, signal: AbortSignal): Promise<FeatureStates | undefined> => {
      if (!self.kubernetes) return undefined;
      const deadline = withDeadline(signal, readMs);
      const reading = self.spec.role === "worker" ? askControlPlane(self, deadline) : recorded(deadline);
      latest = (await reading.catch(() => undefined)) ?? latest;
      return latest;
    },
  };
}

import { isKind } from "@k8sd/lib/app-error.ts";
import { readBootId } from "../../core/host/processes.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { ownReadiness, stoppedAnnotation } from "../../core/kube/node-readiness.ts";
import { type Node, nodes } from "../../core/kube/resources.ts";
import { warnAbout } from "../../core/kube/warn.ts";
import type { Notices } from "../../core/node/notices.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { probeAnnotation } from "../network/probe/pod-probe.ts";
import { encryptionAnnotation } from "../network/routing/wireguard.ts";

/** Unmet conditions of the node, one in each line. */
export const conditionsAnnotation = "k8sd.io/unmet-conditions";

/** Problems that Kubernetes shows as Events of the Node too, and how long an Event lasts. */
const shownAsEvents: ReadonlySet<string> = new Set(["CertificatesRenewed"]);
const eventMs = 3_600_000;
const periodMs = 15_000;
/** While the Node is not registered or not ready. */
const unreadyMs = 2_000;

export interface NodeStateDeps {
  /** Name of the Node. */
  readonly name: string;
  /** Control planes read this condition for each status request. */
  readonly tellsReadiness: boolean;
  readonly notices: Pick<Notices, "set" | "all">;
  /** Addresses of this node's probe, as soon as there are any. */
  readonly probe: () => readonly string[];
  /** Whether this node can encrypt the packets of its Pods; empty without the built-in network. */
  readonly encryption: (signal: AbortSignal) => Promise<string>;
  /** The API server, as the node's kubelet, which may change its own Node. */
  readonly kube: () => Promise<KubeClient>;
}

/** Writes on this node's Node what other nodes need to know of it, and reads whether kubelet is ready. */
export function publishNodeState(deps: NodeStateDeps): Controller {
  const { name, tellsReadiness, notices, probe, kube } = deps;
  const shown = new Map<string, number>();

  async function showEvents(node: Node, client: KubeClient, signal: AbortSignal): Promise<void> {
    for (const { name: condition, reason, message } of notices.all()) {
      const key = `${condition} ${reason}`;
      if (!shownAsEvents.has(condition) || Date.now() - (shown.get(key) ?? 0) < eventMs) continue;
      const about = { apiVersion: "v1", kind: "Node", metadata: node.metadata };
      await warnAbout(about, { reason, message }, client, { now: Date.now(), signal });
      shown.set(key, Date.now());
    }
  }

  return {
    name: "publish-node-state",
    reconcile: async (signal) => {
      using client = await kube();
      const node = await client.get(nodes, { name }, { signal }).catch((error: unknown): Node => {
        if (isKind(error, "not-found")) return {};
        throw error;
      });
      const { ok, reason, message } = ownReadiness(name, node, await readBootId());
      if (tellsReadiness) notices.set("NodeReady", ok ? undefined : { reason, message });
      if (node.metadata === undefined) return unreadyMs;
      const unmet = notices.all().filter((notice) => notice.harmless !== true && notice.name !== "NodeReady");
      const { annotations = {} } = node.metadata;
      const wanted = {
        [stoppedAnnotation]: "",
        [probeAnnotation]: probe().join(","),
        // The test runs programs, which would take time from a node that is still starting.
        [encryptionAnnotation]: ok ? await deps.encryption(signal) : (annotations[encryptionAnnotation] ?? ""),
        [conditionsAnnotation]: unmet.map((notice) => `${notice.name}: ${notice.message}`).join("\n"),
      };
      const changed = Object.entries(wanted).filter(([key, value]) => value !== (annotations[key] ?? ""));
      if (changed.length > 0) {
        const patch = Object.fromEntries(changed.map(([key, value]) => [key, value === "" ? null : value]));
        await client.patch(nodes, { name }, { metadata: { annotations: patch } }, { signal });
      }
      await showEvents(node, client, signal);
      return ok ? periodMs : unreadyMs;
    },
  };
}

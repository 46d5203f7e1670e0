import { sleep } from "@k8sd/lib/wait.ts";
import { applyDefaults } from "../../../core/config/defaults.ts";
import { followObjects } from "../../../core/kube/follow-objects.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { type Node, nodes, type Pod, pods, type Service, services } from "../../../core/kube/resources.ts";
import type { KnownConfig } from "../../../core/node/cluster-config.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { listAll } from "../common/list-all.ts";
import { addressSource } from "./address-source.ts";
import { hasNodeAddresses } from "./plan-addresses.ts";
import {
  formatReport,
  ipvsReport,
  loadBalancers,
  nextReport,
  portsOf,
  portsToCheck,
  reportAnnotation,
  reportOf,
} from "./ports.ts";

export interface ReportPortsDeps {
  /** Of this node. */
  readonly name: string;
  readonly config: Pick<KnownConfig, "current">;
  /** The API server, as the node's kubelet. */
  readonly kube: () => Promise<KubeClient>;
  readonly listening: () => Promise<readonly string[]>;
  /** Of this node's kube-proxy. */
  readonly usesIpvs: () => Promise<boolean>;
}

type Wanted = Parameters<typeof nextReport>[1];

function wantedBy(service: Service): Wanted {
  return { asked: portsToCheck(service), held: hasNodeAddresses(service) ? portsOf(service) : [] };
}

/** Looks only at this node's copy of the configuration. */
const lookMs = 5_000;
/** The kernel does not report a closed socket, so a port that a Service waits for is checked again. */
const [refusedMs, calmMs] = [10_000, 60_000];

/**
 * Tells the control plane which ports of this node Services may take. kube-proxy would divert the packets of a program that
 * listens there, so a Service gets the node's address only after this check.
 */
export function reportPorts({ name, config, kube, listening, usesIpvs }: ReportPortsDeps): Controller {
  function isOn(): boolean {
    const known = config.current();
    return known !== undefined && addressSource(applyDefaults(known.config), false) === "nodes";
  }

  async function publish(node: Node, text: string | null, client: KubeClient, signal: AbortSignal): Promise<void> {
    if (text === (node.metadata?.annotations?.[reportAnnotation] ?? null)) return;
    await client.patch(nodes, { name }, { metadata: { annotations: { [reportAnnotation]: text } } }, { signal });
  }

  /** @returns true when all ports are free */
  async function report(wanted: Wanted, client: KubeClient, signal: AbortSignal): Promise<boolean> {
    const node = await client.get(nodes, { name }, { signal, onlyMetadata: true });
    if (wanted.asked.length === 0 || (await usesIpvs())) {
      await publish(node, wanted.asked.length === 0 ? null : ipvsReport, client, signal);
      return true;
    }
    const here = await listAll(pods, client, signal, { fieldSelector: `spec.nodeName=${name}` });
    const next = nextReport(reportOf(node), wanted, [...(await listening()), ...here.flatMap(hostPorts)]);
    await publish(node, formatReport(next), client, signal);
    return next.used.length === 0;
  }

  return {
    name: "report-ports",
    reconcile: async (signal) => {
      if (!isOn()) return lookMs;
      using client = await kube();
      const ended = new AbortController();
      const until = AbortSignal.any([signal, ended.signal]);
      let changed = new AbortController();
      let latest: Wanted | undefined;
      const seen = (found: ReadonlyMap<string, Wanted>): void => {
        const all = [...found.values()];
        latest = { asked: all.flatMap(({ asked }) => asked), held: all.flatMap(({ held }) => held) };
        changed.abort();
      };
      followObjects(client, services, wantedBy, seen, until, loadBalancers).catch((error) => ended.abort(error));
      try {
        for (let reported: Wanted | undefined; isOn(); until.throwIfAborted()) {
          changed = new AbortController();
          const wanted = latest;
          const isIdle = wanted === undefined || (wanted.asked.length === 0 && reported === wanted);
          const isFree = isIdle || (await report(wanted, client, until));
          reported = wanted;
          await sleep(isFree ? calmMs : refusedMs, AbortSignal.any([until, changed.signal])).catch(() => undefined);
        }
        // The report would be out of date when the nodes' addresses are used again.
        await report({ asked: [], held: [] }, client, until);
      } finally {
        ended.abort();
      }
      return lookMs;
    },
  };
}

/** These ports have no socket, because the Pod network forwards them. */
function hostPorts({ spec, status }: Pod): readonly string[] {
  if (status?.phase === "Succeeded" || status?.phase === "Failed") return [];
  return (spec?.containers ?? [])
    .flatMap(({ ports = [] }) => ports)
    .flatMap(({ hostPort, protocol = "TCP" }) => (hostPort ? [`${hostPort}/${protocol}`] : []));
}

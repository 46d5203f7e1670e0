import { sleep } from "@k8sd/lib/wait.ts";
import { applyDefaults } from "../../../core/config/defaults.ts";
import { followObjects } from "../../../core/kube/follow-objects.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { nodes, type Pod, pods, services } from "../../../core/kube/resources.ts";
import type { KnownConfig } from "../../../core/node/cluster-config.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { listAll } from "../common/list-all.ts";
import { addressSource } from "./address-source.ts";
import { formatReport, loadBalancers, nextReport, portsOf, reportAnnotation, reportOf } from "./ports.ts";

export interface ReportPortsDeps {
  /** Of this node. */
  readonly name: string;
  readonly config: Pick<KnownConfig, "current">;
  /** The API server, as the node's kubelet. */
  readonly kube: () => Promise<KubeClient>;
  readonly listening: () => Promise<readonly string[]>;
}

/** Looks only at this node's copy of the configuration. */
const lookMs = 5_000;
/** The kernel does not report a closed socket, so a port that a Service waits for is checked again. */
const [refusedMs, calmMs] = [10_000, 60_000];

/**
 * Tells the control plane which ports of this node Services may take. kube-proxy would divert the packets of a program that
 * listens there, so a Service gets the node's address only after this check.
 */
export function reportPorts({ name, config, kube, listening }: ReportPortsDeps): Controller {
  function isOn(): boolean {
    const known = config.current();
    return known !== undefined && addressSource(applyDefaults(known.config), false) === "nodes";
  }

  /** @returns true when all ports are free */
  async function report(asked: readonly string[], client: KubeClient, signal: AbortSignal): Promise<boolean> {
    const node = await client.get(nodes, { name }, { signal, onlyMetadata: true });
    const here =
      asked.length === 0 ? [] : await listAll(pods, client, signal, { fieldSelector: `spec.nodeName=${name}` });
    const next = nextReport(reportOf(node), asked, [...(await listening()), ...here.flatMap(hostPorts)]);
    const text = asked.length === 0 ? null : formatReport(next);
    if (text !== (node.metadata?.annotations?.[reportAnnotation] ?? null)) {
      await client.patch(nodes, { name }, { metadata: { annotations: { [reportAnnotation]: text } } }, { signal });
    }
    return asked.every((port) => next.free.includes(port));
  }

  return {
    name: "report-ports",
    reconcile: async (signal) => {
      if (!isOn()) return lookMs;
      using client = await kube();
      const ended = new AbortController();
      const until = AbortSignal.any([signal, ended.signal]);
      let changed = new AbortController();
      let asked: readonly string[] | undefined;
      const seen = (found: ReadonlyMap<string, readonly string[]>): void => {
        asked = [...found.values()].flat();
        changed.abort();
      };
      followObjects(client, services, portsOf, seen, until, loadBalancers).catch((error) => ended.abort(error));
      try {
        for (let reported: typeof asked; isOn(); until.throwIfAborted()) {
          changed = new AbortController();
          const wanted = asked;
          const isIdle = wanted === undefined || (wanted.length === 0 && reported === wanted);
          const isFree = isIdle || (await report(wanted, client, until));
          reported = wanted;
          await sleep(isFree ? calmMs : refusedMs, AbortSignal.any([until, changed.signal])).catch(() => undefined);
        }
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

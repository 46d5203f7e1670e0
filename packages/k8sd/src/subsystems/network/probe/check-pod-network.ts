import { errorText, isKind } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import type { NodeSpec } from "../../../core/components/component.ts";
import { podIds } from "../../../core/components/runtime-pods.ts";
import type { Host } from "../../../core/host/host.ts";
import type { Notice, Notices } from "../../../core/node/notices.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { reconnectPods } from "../cni/reconnect-pods.ts";
import { releaseLostAddresses } from "../cni/reserved-addresses.ts";
import { askNetwork } from "./ask-network.ts";
import { gatherEvidence, missingRulesNotice, savedRules } from "./evidence.ts";
import { explainPodNetwork, provenCause } from "./explain.ts";
import { foreignNetworkNotice } from "./foreign-cni-config.ts";
import { nameServersNotice, type PodNameServers, readPodNameServers } from "./name-servers.ts";
import type { Probed } from "./offload-trial.ts";
import type { OtherPodProbes, OtherProbe } from "./other-nodes.ts";
import { createPodProbe, isConnected, type PodProbe } from "./pod-probe.ts";
import type { ResidentAsker } from "./resident-asker.ts";
import type { WaysReview } from "./review-ways.ts";
import { isReached, type Target, targetsHere, targetsOn } from "./targets.ts";

export interface PodNetworkCheckDeps {
  readonly host: Pick<Host, "run" | "paths">;
  readonly isBusy: () => boolean;
  readonly notices: Pick<Notices, "set">;
  /** Default: each question starts a process. */
  readonly resident?: ResidentAsker;
  readonly others: OtherPodProbes;
  readonly ways: WaysReview;
  /** Makes the addresses of this node's probe known to the other nodes. */
  readonly publish: (addresses: readonly string[]) => void;
  readonly log: Logger;
  /** Milliseconds since the Unix epoch. */
  readonly now: () => number;
}

/** A fault has its notice within a minute: this time, the wait for answers, the pause below and a second wait. */
const periodMs = 20_000;
/** While an operation changes the node. */
const busyMs = 2_000;
/** Services that are starting and a firewall that is loading its rules are no faults. */
const confirmMs = 3_000;
/** Where namespaces and their tools are not to be had, as in some containers. */
const impossibleMs = 600_000;
const impossible = /not permitted|failed to execute/;
/** Until the machine asks silent name servers again; without a network they are silent for ever. */
const silentMs = 300_000;

interface Findings {
  readonly network?: Notice | undefined;
  /** Addresses of name servers that do not answer the machine either. */
  readonly nameServers?: readonly string[];
  readonly others?: Probed;
}

/** Asks from inside the Pods' network for what Pods need, and tells what is missing, why, and the remedy. */
export function checkPodNetwork(spec: () => NodeSpec, deps: PodNetworkCheckDeps): Controller {
  const { host, isBusy, notices, others, ways, log } = deps;
  let probe: PodProbe | undefined;
  /** True from the time when a fault made k8sd connect the Pods again until the fault is gone. */
  let renewed = false;
  /** Nodes whose Pods did not answer the last time. */
  let cutOff: readonly string[] = [];
  /** Name servers that did not answer the machine either, and when it asked them. */
  let silent: { readonly addresses: readonly string[]; readonly at: number } | undefined;

  /** In the last run. The cluster's DNS needs that long to start after the bootstrap. */
  let silentBefore: readonly string[] = [];

  async function ask(targets: readonly Target[], signal: AbortSignal, from?: PodProbe): Promise<readonly Target[]> {
    const answers = await askNetwork(targets, host.run, signal, from?.namespace).catch((error: unknown) => {
      // Somebody may have deleted the probe's namespace, so the next run creates it anew. A busy machine only needs time.
      if (from !== undefined && !isKind(error, "timeout")) probe = undefined;
      throw error;
    });
    return targets.filter((target, at) => !isReached(target, answers[at]));
  }

  async function targetsElsewhere(
    found: Promise<readonly OtherProbe[]>,
    signal: AbortSignal,
  ): Promise<readonly Target[]> {
    try {
      return targetsOn(await found);
    } catch (error) {
      signal.throwIfAborted();
      // Other conditions tell of an API server that does not answer.
      log.debug({ error: errorText(error) }, "Cannot read the addresses of other nodes' Pods");
      return [];
    }
  }

  /** @returns undefined when the machine does not let k8sd look */
  async function connect(signal: AbortSignal): Promise<PodProbe | Notice | undefined> {
    deps.resident?.close();
    try {
      const created = await createPodProbe(spec(), host, signal);
      deps.publish(created.addresses);
      return created;
    } catch (error) {
      signal.throwIfAborted();
      if (isKind(error, "unavailable")) return noInterface(errorText(error));
      if (!isKind(error, "not-found") && !impossible.test(errorText(error))) throw error;
      log.info({ error: errorText(error) }, "Cannot look into the Pods' network");
      return undefined;
    }
  }

  /** Repeats the questions without an answer, and finds out why there is none. */
  async function confirm(
    missing: readonly Target[],
    reached: readonly Target[],
    from: PodProbe,
    signal: AbortSignal,
  ): Promise<Findings> {
    const nodes = new Set(missing.flatMap(({ node }) => node ?? []));
    // Their probes may have new addresses.
    const elsewhere = await targetsElsewhere(others.again([...nodes], signal), signal);
    // A node whose Pods cannot be reached is no fault of all the others.
    const reachesOthers = reached.some(isElsewhere);
    const targets = [
      ...missing.filter(({ node }) => node === undefined),
      ...elsewhere.map((target): Target => (reachesOthers ? { ...target, optional: true } : target)),
    ];
    const before = await savedRules(host, signal);
    const [unanswered, silentHere] = await Promise.all([ask(targets, signal, from), ask(targets, signal)]);
    const after = unanswered.length === 0 ? before : await savedRules(host, signal);
    // What does not answer the machine either is no fault of the Pods' network, and other conditions tell of it.
    const unreached = unanswered.filter((target) => target.isProbe === true || !silentHere.includes(target));
    cutOff = [...new Set(unreached.flatMap(({ node }) => node ?? []))];
    const evidence = { ...(await gatherEvidence(spec(), from, { before, after }, host, signal)), advice: ways.advice };
    const network = explainPodNetwork(unreached, evidence);
    // While Pods of this node do not reach each other, a failure says nothing about the way to other nodes.
    const worksHere = !unreached.some(({ isProbe, node }) => isProbe && node === undefined);
    const lost = unreached.filter((target) => worksHere && isElsewhere(target) && !provenCause(target, evidence));
    const answered = [...reached, ...targets.filter((target) => !unanswered.includes(target))];
    const silentEverywhere = unanswered.filter((target) => !unreached.includes(target));
    return {
      network: network ?? (await missingRulesNotice(silentEverywhere, after, host, signal)),
      nameServers: silentEverywhere.filter(({ protocol }) => protocol === "dns").map(({ address }) => address),
      others: { reached: answered.filter(isElsewhere), lost },
    };
  }

  /**
   * A restart of the machine's network can delete the Pods' bridge or its address. The network plugin creates both again with
   * the probe.
   */
  async function renew(signal: AbortSignal): Promise<void> {
    renewed = true;
    probe = undefined;
    const connected = await connect(signal);
    if (connected === undefined || "reason" in connected) return;
    probe = connected;
    const count = await reconnectPods(host, signal);
    if (count > 0) log.warn({ count }, "Connected Pods again that had lost their bridge");
  }

  async function look(servers: PodNameServers, signal: AbortSignal, again = false): Promise<Findings | undefined> {
    if (probe === undefined) {
      const connected = await connect(signal);
      if (connected === undefined) return undefined;
      if ("reason" in connected) return { network: connected };
      probe = connected;
    }
    const targets = [
      ...targetsHere(spec(), probe.peer, servers),
      ...(await targetsElsewhere(others.next(cutOff, signal, ways.takeUrgent()), signal)),
    ];
    if (silent !== undefined && performance.now() - silent.at > silentMs) silent = undefined;
    const given = silent?.addresses ?? [];
    const first = await deps.resident?.ask(targets, probe.namespace, signal);
    const doubtful = targets.filter((target, at) => !isReached(target, first?.[at]));
    const isKnown = first !== undefined && doubtful.every(({ address }) => given.includes(address));
    const missing = isKnown ? doubtful : await ask(doubtful, signal, probe);
    const known = await foreignNetworkNotice(spec());
    const reached = targets.filter((target) => !missing.includes(target));
    if (missing.every(({ address }) => given.includes(address))) {
      renewed = false;
      cutOff = [];
      const nameServers = missing.map(({ address }) => address);
      return { network: known, nameServers, others: { reached: reached.filter(isElsewhere), lost: [] } };
    }
    const isLocal = missing.some(({ node, protocol }) => node === undefined && protocol === "tcp");
    if (isLocal && !again && !(renewed && (await isConnected(probe, host, signal)))) {
      await renew(signal);
      return look(servers, signal, true);
    }
    // Connecting again took this time already.
    if (!again) await sleep(confirmMs, signal);
    const found = await confirm(missing, reached, probe, signal);
    silent = { addresses: found.nameServers ?? [], at: performance.now() };
    return { ...found, network: found.network ?? known };
  }

  return {
    name: "check-pod-network",
    reconcile: async (signal) => {
      if (isBusy()) return busyMs;
      const released = await releaseLostAddresses(
        spec(),
        () => podIds(host.paths.containerd.socket, signal),
        deps.now(),
      );
      if (released > 0) log.warn({ released }, "Released addresses of Pods that do not exist any more");
      const servers = await readPodNameServers(spec());
      const beganAt = performance.now();
      const found = await look(servers, signal);
      if (found === undefined) return impossibleMs;
      if (isBusy()) return busyMs;
      notices.set("PodNetworkReady", found.network);
      const silentNow = found.nameServers ?? [];
      const lasting = silentNow.filter((address) => address !== servers.cluster || silentBefore.includes(address));
      silentBefore = silentNow;
      notices.set("NameServersAnswer", nameServersNotice(servers, lasting));
      if (found.others !== undefined)
        await ways.take(found.others, beganAt, (again) => ask(again, signal, probe), signal);
      return periodMs;
    },
  };
}

const isElsewhere = ({ node }: Target): boolean => node !== undefined;

function noInterface(reason: string): Notice {
  return { reason: "NoInterface", message: `Pods of this node get no network: ${reason}. Look at the log of kubelet.` };
}

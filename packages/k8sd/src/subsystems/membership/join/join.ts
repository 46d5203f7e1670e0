import type { CheckPortsResponse, Empty, OperationEvent, PrepareRequest } from "@k8sd/api-types";
import { AppError, errorText, isKind } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import { chooseFirewall } from "../../../core/host/firewall-backend.ts";
import { readMachineNetwork } from "../../../core/host/machine-network.ts";
import { decodeJoinToken } from "../../../core/ledger/join-token.ts";
import { allOf } from "../../../core/ledger/member-addresses.ts";
import type { NodeKey } from "../../../core/node/key.ts";
import type { Self } from "../../../core/node/record.ts";
import { oncePerRequest } from "../../../core/operations/deferred.ts";
import type { OperationRun, Runner } from "../../../core/operations/runner.ts";
import { startWhenIdle } from "../../../core/operations/start-when-idle.ts";
import { createPeerClient, type PeerClient } from "../../../core/peers/client.ts";
import { readSans } from "../../../core/pki/name-encoding.ts";
import { routeProtocol } from "../../network/routing/route-protocol.ts";
import { addressTowards } from "./address-towards.ts";
import { checkPorts, explainUnreachable } from "./check-ports.ts";
import { joinOperation, planJoin } from "./plan.ts";
import { draftJoin, type JoinOrder, type JoinPrepareDeps, prepareJoin, refuseRanges } from "./prepare.ts";

export interface JoinStarterDeps extends JoinPrepareDeps {
  readonly runner: Pick<Runner, "find" | "start" | "current" | "cancel">;
  readonly nodeKey: NodeKey;
  readonly log: Logger;
  readonly now: () => number;
  /** Versions of the programs on this node. */
  readonly versions: (signal: AbortSignal) => Promise<Readonly<Record<string, string>>>;
  readonly identity: { read(): Self | undefined };
}

/** Upper limit of a caller's timeout. */
const maxJoinMs = 3_600_000;
/** A restarting control plane is back within this time. */
const retryForMs = 30_000;
const readyPollMs = 300;
/** If the cluster does not answer, the reservation expires by itself. */
const releaseMs = 10_000;

/** Reserves a membership, and starts the join with the cluster's answer. */
export function createJoin(deps: JoinStarterDeps) {
  const runs = oncePerRequest<Empty>(deps.runner, () => ({}));
  const preparing = new Map<string, AbortController>();

  /** An earlier join of this node ends first, also one whose caller has gone. */
  async function awaitEarlier(requestId: string, tell: Tell, signal: AbortSignal): Promise<void> {
    const isFree = async (): Promise<void> => {
      signal.throwIfAborted();
      if (deps.runner.current()?.kind !== joinOperation.kind && !runs.isBehind(requestId)) return;
      throw new AppError("conflict", "cannot start join: an earlier join is under way", { retryable: true });
    };
    await startWhenIdle(isFree, { kind: joinOperation.kind, requestId, signal, tell });
  }

  async function begin(order: JoinOrder, requestId: string, tell: Tell): Promise<OperationRun | undefined> {
    const timeoutMs = Math.min(order.timeoutMs === 0 ? maxJoinMs : order.timeoutMs, maxJoinMs);
    const signal = AbortSignal.any([AbortSignal.timeout(timeoutMs), cancelled(requestId)]);
    const wasMember = deps.identity.read() !== undefined;
    if (!wasMember) await awaitEarlier(requestId, tell, signal);
    const member = deps.identity.read()?.node.spec.name;
    if (member !== undefined) {
      // The earlier join has done what this one was asked to do.
      if (!wasMember && member === order.name) return undefined;
      throw new AppError("already-initialised", `node ${JSON.stringify(member)} is part of the cluster`);
    }
    const preferred = await addressTowards(allOf(decodeJoinToken(order.token)), deps.host, signal);
    const draft = draftJoin(order, await deps.versions(signal), deps, preferred);
    const { dns } = readSans(draft.node.extraSans, "extra-sans");
    const identity = deps.nodeKey.certificate(order.name, dns);
    const { addresses, fallbacks = [], fingerprint } = draft.token;
    const link = createPeerClient({ addresses, fallbacks, fingerprint, identity, retryForMs });
    const [{ inUse }, firewall] = await Promise.all([
      readMachineNetwork(deps.host, routeProtocol, signal),
      chooseFirewall(deps, signal),
    ]);
    const refuse = ({ network }: CheckPortsResponse) => void (network && refuseRanges({ network }, inUse));
    const portNotes = await checkPorts(link, draft.request, signal, refuse).catch(async (error: unknown) => {
      throw await explainUnreachable(error, draft.token, draft.request, signal);
    });
    if (draft.request.role !== "worker") await untilReady(link, { ...draft.request, attempt: requestId }, tell, signal);
    const askedAt = deps.now();
    let reserved = false;
    try {
      const answer = await link.reserve(draft.request, signal);
      reserved = true;
      const now = deps.now();
      const { input, secret, notes } = prepareJoin(draft, answer, { ...deps, now, askedAt, inUse, firewall });
      return deps.runner.start(planJoin(input, requestId, [...notes, ...portNotes]), { secret, timeoutMs });
    } catch (error) {
      // The join has not started, so its reservation is released. A caller that gave up waiting may have one as well.
      if (reserved || signal.aborted) await releaseReservation(link);
      throw error;
    }
  }

  async function releaseReservation(link: PeerClient): Promise<void> {
    await link.advance("release", AbortSignal.timeout(releaseMs)).catch((error: unknown) => {
      deps.log.warn({ error: errorText(error) }, "Cannot release the reservation");
    });
  }

  /** Aborted when the request is cancelled before its operation starts. */
  function cancelled(requestId: string): AbortSignal {
    const abort = new AbortController();
    preparing.set(requestId, abort);
    return abort.signal;
  }

  return {
    join: (order: JoinOrder, { requestId }: { readonly requestId: string }): OperationRun<Empty> =>
      runs.run(requestId, (tell) => begin(order, requestId, tell).finally(() => preparing.delete(requestId))),

    /** Cancels the earlier joins that this one waits for, too. Returns false when no join with this ID is being prepared. */
    cancel: (requestId: string): boolean => {
      if (!preparing.has(requestId)) return false;
      const current = deps.runner.current();
      if (current?.kind === joinOperation.kind) deps.runner.cancel(current.id);
      for (const [id, abort] of preparing) {
        abort.abort(new AppError("cancelled", "cannot finish join: it was cancelled"));
        if (id === requestId) break;
      }
      return true;
    },
  };
}

type Tell = (event: OperationEvent) => void;

/** Waits until the cluster is ready for the join, for example until it has moved to etcd. */
async function untilReady(link: PeerClient, request: PrepareRequest, tell: Tell, signal: AbortSignal): Promise<void> {
  const reported = new Set<string>();
  let answeredAt = performance.now();
  for (;;) {
    const answer = await link.ask("prepareMember", request, signal).catch((error: unknown) => {
      // A cluster that moves to etcd pauses for a moment.
      const isPaused = reported.size > 0 && isKind(error, "unavailable");
      if (isPaused && performance.now() - answeredAt < retryForMs) return undefined;
      throw error;
    });
    if (answer === undefined) {
      await sleep(readyPollMs, signal);
      continue;
    }
    answeredAt = performance.now();
    const { ready, events } = answer;
    for (const event of events) {
      const key = `${event.operation} ${event.step} ${event.state}`;
      if (reported.has(key) && event.state !== "progress") continue;
      reported.add(key);
      // Events carry the ID of this node's request, with which the join can be cancelled.
      tell({ ...event, operation: request.attempt, title: `The cluster: ${event.title}` });
    }
    if (ready) return;
    await sleep(readyPollMs, signal);
  }
}

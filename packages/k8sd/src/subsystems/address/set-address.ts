import { randomUUID } from "node:crypto";
import type { MembersMovedRequest, SetAddressResponse } from "@k8sd/api-types";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import type { Host } from "../../core/host/host.ts";
import { listAddresses } from "../../core/ledger/member-addresses.ts";
import type { Home, LocalNode, Self } from "../../core/node/record.ts";
import type { Audit } from "../../core/node-db/audit.ts";
import type { IdentityStore } from "../../core/node-db/identity.ts";
import { type Actor, recordAudit } from "../../core/node-db/record-audit.ts";
import { deferredRun } from "../../core/operations/deferred.ts";
import type { OperationRun, Runner } from "../../core/operations/runner.ts";
import type { ControlPlanePeers } from "../../core/peers/control-planes.ts";
import type { KnownMember, Roster } from "../../core/peers/roster.ts";
import { refuseTakenPublicAddress } from "../certificates/claimed-names.ts";
import type { Recovery } from "../recovery/api.ts";
import { isAhead } from "../recovery/survey.ts";
import { hintedMembers } from "./given-peers.ts";
import { planSetAddress } from "./plan.ts";
import { movedInput, withPublicAddress } from "./prepare.ts";

export interface SetAddressDeps {
  readonly host: Host;
  readonly identity: Pick<IdentityStore<LocalNode>, "commit">;
  readonly now: () => number;
  /** This node's membership; throws before a bootstrap or join. */
  readonly member: () => Self;
  readonly runner: Pick<Runner, "find" | "start">;
  readonly roster: Pick<Roster, "members" | "replace">;
  readonly audit: Pick<Audit, "record">;
  readonly copies: Pick<ControlPlanePeers, "own" | "others" | "clientFor">;
}

export interface SetAddressOrder {
  /** "" keeps the address. */
  readonly address: string;
  /** "" removes it, undefined keeps it. */
  readonly publicAddress?: string | undefined;
  /** New addresses of other members, by name. */
  readonly peers: Readonly<Record<string, string>>;
  /** 0 means the maximum. */
  readonly timeoutMs: number;
}

const maxMoveMs = 3_600_000;
const informMs = 10_000;

export type SetAddress = ReturnType<typeof createSetAddress>;

/** Changes this node's address and learns those of other members. */
export function createSetAddress(deps: SetAddressDeps, recovery: Pick<Recovery, "recover">) {
  const { host, runner, roster } = deps;

  function move(after: LocalNode, requestId: string, timeoutMs: number, actor: Actor): OperationRun {
    const { id, clusterId, node: before } = deps.member();
    const run = runner.start(planSetAddress({ nodeId: id, clusterId, before, after }, {}, requestId), { timeoutMs });
    const details = { from: listAddresses(before.spec), to: listAddresses(after.spec) };
    recordAudit(deps.audit, actor, { action: "node.set-address", details }, run.result);
    return run;
  }

  /** @param home set when the node moves by itself */
  function start(
    address: string,
    requestId: string,
    timeoutMs: number,
    actor: Actor,
    home?: Home,
  ): OperationRun | undefined {
    const after = movedInput(deps.member().node, address, host, home);
    return after && move(after, requestId, timeoutMs, actor);
  }

  /** Validates an order. @returns undefined when it does not change this node */
  function ordered({ id, node }: Self, { address, publicAddress }: SetAddressOrder): LocalNode | undefined {
    if (node.spec.behindNat && (address !== "" || publicAddress)) {
      throw new AppError("invalid", "cannot change the address of a worker behind NAT: it is the cluster's choice", {
        field: "address",
        remedy: "The worker follows changes of its network by itself. For an address of its own, leave and join again.",
      });
    }
    const moved = address === "" ? undefined : movedInput(node, address, host);
    if (publicAddress === undefined) return moved;
    const after = withPublicAddress(moved ?? node, publicAddress);
    refuseTakenPublicAddress({ ...after.spec, id }, roster.members());
    return after.spec.publicAddress === node.spec.publicAddress ? moved : after;
  }

  function note(hinted: readonly KnownMember[]): void {
    roster.replace(roster.members().map((member) => hinted.find(({ id }) => id === member.id) ?? member));
  }

  /** Sends all new addresses to each of the moved members. Returns an error or "" by name. */
  async function tell(hinted: readonly KnownMember[], signal: AbortSignal): Promise<Record<string, string>> {
    const { id, node: input } = deps.member();
    if (hinted.length === 0 || input.spec.role === "worker") return {};
    const self = { id, addresses: [...input.spec.addresses], "k8sd-address": input.spec.k8sdAddress };
    const members: MembersMovedRequest["members"] = [
      self,
      ...hinted.map((each) => ({
        id: each.id,
        addresses: [...each.addresses],
        "k8sd-address": each.k8sdAddress,
      })),
    ];
    const outcomes = hinted.map(async ({ name, k8sdAddress, role }): Promise<[string, string]> => {
      if (role === "worker") return [name, `run 'k8s set-address --peer ${input.spec.name}=…' on it`];
      try {
        await (await deps.copies.clientFor(k8sdAddress, informMs)).ask("membersMoved", { members }, signal);
        return [name, ""];
      } catch (error) {
        return [name, errorText(error)];
      }
    });
    return Object.fromEntries(await Promise.all(outcomes));
  }

  /**
   * When all members moved at once, etcd has no quorum to record their addresses. The member with the longest log is
   * recovered, and the others take its data. All logs are compared first, so no data is lost.
   * @returns advice for the administrator, if any
   */
  async function regainQuorum(caller: Actor, signal: AbortSignal): Promise<string | undefined> {
    const self = deps.member();
    if (self.node.spec.role === "worker" || self.node.spec.datastore.engine !== "etcd") return undefined;
    const [own, answers] = await Promise.all([deps.copies.own(self, signal), deps.copies.others(self, signal)]);
    if (own.quorum || answers.some(({ copy }) => copy?.quorum)) return undefined;
    const copies = [{ address: "", copy: own }, ...answers];
    const missing = copies.filter(({ copy }) => copy?.log === undefined);
    if (missing.length > 0) {
      const reasons = answers.flatMap(({ name, problem }) => (problem === undefined ? [] : [`${name}: ${problem}`]));
      return `The datastore has no quorum, and not all control planes answer (${reasons.join("; ")}). Set the new address of each with --peer, or run 'k8s recover' if some are lost for good.`;
    }
    const best = copies.reduce((a, b) =>
      a.copy?.log !== undefined && b.copy?.log !== undefined && isAhead(b.copy.log, a.copy.log) ? b : a,
    );
    if (best.copy === own)
      await recovery.recover({ force: true, timeoutMs: 0 }, { requestId: randomUUID(), caller }).result;
    else await (await deps.copies.clientFor(best.address, informMs)).ask("recover", { force: true }, signal);
    return undefined;
  }

  return {
    start,

    setAddress(
      order: SetAddressOrder,
      { requestId, caller }: { readonly requestId: string; readonly caller: Actor },
    ): OperationRun<SetAddressResponse> {
      const { address, peers, timeoutMs } = order;
      const limit = Math.min(timeoutMs === 0 ? maxMoveMs : timeoutMs, maxMoveMs);
      const signal = AbortSignal.timeout(limit);
      const self = deps.member();
      const hinted = hintedMembers(roster.members(), peers, self.id);
      const after = ordered(self, order);
      if (hinted.length > 0) {
        note(hinted);
        const details = Object.fromEntries(hinted.map(({ name, k8sdAddress }) => [name, k8sdAddress]));
        deps.audit.record({ actor: caller.actor, action: "node.set-peer-addresses", outcome: "ok", details });
      }
      // The node stays at the chosen address, also when it has it already.
      if (address !== "") deps.identity.commit({ ...self, node: { ...self.node, home: undefined } }, deps.now());
      const run = runner.find(requestId) ?? (after && move(after, requestId, limit, caller));
      const begun = deferredRun<unknown>(requestId, Promise.resolve(run));
      return {
        ...begun,
        result: begun.result.then(async () => {
          const informed = await tell(hinted, signal);
          const { spec } = deps.member().node;
          const advice = hinted.length === 0 ? undefined : await regainQuorum(caller, signal);
          return {
            name: spec.name,
            address: spec.k8sdAddress,
            addresses: [...spec.addresses],
            ...(spec.publicAddress === undefined ? {} : { "public-address": spec.publicAddress }),
            peers: informed,
            ...(advice === undefined ? {} : { advice }),
          };
        }),
      };
    },
  };
}
